# opengslb simulate --scenario FILE --seed 147037
description: "Law 8: after its drain is undone, an unhealthy container is not safe to stop"
configuration:
  regions:
    - { name: eu, health_check: { interval: 5s, timeout: 1s, path: /health }, servers: [], allowed_regions: [ eu ] }
    - { name: us, health_check: { interval: 5s, timeout: 1s, path: /health }, servers: [] }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 30
      routing_algorithm: round-robin
      answers: all
      fallback_cname: status.example.net
    - { name: db.gslb.example.com, regions: [ eu, us ], ttl: 30, routing_algorithm: failover, failback: manual }
    - { name: api.gslb.example.com, regions: [ eu, us ], ttl: 5, routing_algorithm: round-robin }
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    geolocation: { custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ] }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
installation: init
duration: 6m46s
overwatches: 1
agents:
  - name: web-eu-1
    region: eu
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.1.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.1, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.1.1, port: 80 }
    containers: true
  - name: web-us-1
    region: us
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.2.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.2.1, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.2.1, port: 80 }
    containers: true
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 4m47s, for: 1m13s, down: 10.0.1.1 }
  - at: 5m34s
    for: 5s
    run: { on: ow-1, command: drain 10.0.1.1 --reason work --force --wait, at_end: undo --reason work }
  - { at: 5m44s, for: 16s, engine_down: web-eu-1 }
peers: true

