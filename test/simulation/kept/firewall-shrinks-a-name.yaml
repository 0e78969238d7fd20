# opengslb simulate --scenario FILE --seed 1
description: "Law 3: a firewall blocks checks and agents, and all clients go to one server"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers: []
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 3m
overwatches: 1
agents:
  - { name: web-1, region: eu, backends: [{ service: app.example.com, address: 10.0.1.1, port: 80 }] }
  - { name: web-2, region: eu, backends: [{ service: app.example.com, address: 10.0.1.2, port: 80 }] }
steps:
  - { at: 90s, block: { from: ow-1, to: [servers, agents] } }
