# opengslb simulate --scenario FILE --seed 2006033
description: "Law 9: visitors soon return from a standby whose pages hang to a primary that is only slow"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.1.1 }, { service: db.gslb.example.com, address: 10.0.1.1 } ]
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.1 } ]
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: round-robin
      fallback_cname: status.example.net
    - { name: db.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: failover }
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
installation: init
duration: 4m20s
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.2.1, format: json }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 2m17s, for: 1m20s, slow: { server: 10.0.1.1, by: 900ms } }
  - { at: 2m17s, for: 5m40s, pages_fail: { server: 10.0.2.1, share: 100%, as: hang } }
peers: true
