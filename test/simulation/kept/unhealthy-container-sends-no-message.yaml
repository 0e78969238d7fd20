# opengslb simulate --scenario FILE --seed 1
description: An agent drains its unhealthy container, which counts as planned work, so the chat does not hear that only one server is left
overwatches: 1
duration: 41s
configuration:
  regions: [{ name: eu }]
  domains: [{ name: app.example.com, regions: [eu] }]
agents:
  - { name: web-1, region: eu, containers: true, backends: [{ service: app.example.com, address: 10.0.1.1, port: 80 }] }
  - { name: web-2, region: eu, containers: true, backends: [{ service: app.example.com, address: 10.0.1.2, port: 80 }] }
steps:
  - { at: 40s, down: 10.0.1.2 }
