# opengslb simulate --scenario FILE --seed 2003030
description: "Law 9: visitors are not soon sent to a standby again on which they did worse"
configuration:
  regions:
    - { name: eu, health_check: { interval: 3s, timeout: 1s, path: /health }, servers: [] }
    - { name: us, health_check: { interval: 3s, timeout: 1s, path: /health }, servers: [] }
  domains:
    - { name: app.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: round-robin }
    - { name: db.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: failover }
    - { name: api.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: sticky }
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
installation: init
duration: 8m
overwatches: 1
agents:
  - name: web-eu-1
    region: eu
    backends:
      - { service: app.gslb.example.com, address: 10.0.1.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.1, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.1.1, port: 80 }
  - name: web-us-1
    region: us
    backends:
      - { service: app.gslb.example.com, address: 10.0.2.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.2.1, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.2.1, port: 80 }
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.2.1, format: json }
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: api.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 2m24s, for: 5m40s, pages_fail: { server: 10.0.1.1, share: 20% } }
  - { at: 2m24s, for: 5m40s, pages_fail: { server: 10.0.2.1, share: 100%, as: maintenance } }
peers: true
