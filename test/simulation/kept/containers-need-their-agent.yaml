# opengslb simulate --scenario FILE --seed 1
description: "Laws 1 and 2: containers outlive their engine, leave when they stop, and stay out while they are unconfirmed"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s }
      servers: []
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 200s
overwatches: 1
agents:
  - { name: web-1, region: eu, containers: true, backends: [{ service: app.example.com, address: 10.0.1.1, port: 80 }] }
  - { name: web-2, region: eu, containers: true, backends: [{ service: app.example.com, address: 10.0.1.2, port: 80 }] }
steps:
  - { at: 65s, for: 40s, engine_down: web-1 }
  - { at: 70s, for: 10s, container_stopped: 10.0.1.2 }
  - { at: 105s, for: 8s, container_replaced: 10.0.1.2 }
  - { at: 120s, for: 50s, crash: web-1 }
  - { at: 122s, for: 20s, container_stopped: 10.0.1.1 }
