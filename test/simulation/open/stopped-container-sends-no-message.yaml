# opengslb simulate --scenario FILE --seed 1
# violates last-server-is-reported
description: A container stops for good. Its agent removes it, so the chat does not hear that only one server is left
overwatches: 1
duration: 41s
configuration:
  regions: [{ name: eu }]
  domains: [{ name: app.example.com, regions: [eu] }]
agents:
  - { name: web-1, region: eu, containers: true, backends: [{ service: app.example.com, address: 10.0.1.1, port: 80 }] }
  - { name: web-2, region: eu, containers: true, backends: [{ service: app.example.com, address: 10.0.1.2, port: 80 }] }
steps:
  - { at: 40s, container_stopped: 10.0.1.2 }
