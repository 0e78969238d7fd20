# opengslb simulate --scenario FILE --seed 945122
description: "Law 7: a host that dies while its name is overloaded gets a message of its own"
configuration:
  regions:
    - { name: eu, health_check: { interval: 3s, timeout: 2s, path: /health }, servers: [] }
    - { name: us, health_check: { interval: 3s, timeout: 2s, path: /health }, servers: [] }
  domains: [ { name: app.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: round-robin } ]
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
overwatches: 1
agents:
  - { name: web-eu-1, region: eu, backends: [ { service: app.gslb.example.com, address: 10.0.1.1, port: 80 } ] }
  - { name: web-us-1, region: us, backends: [ { service: app.gslb.example.com, address: 10.0.2.1, port: 80 } ] }
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 1m40s, for: 5m, slow: { server: all, by: 900ms } }
  - { at: 3m20s, for: 5m, down: 10.0.2.1 }
peers: true
