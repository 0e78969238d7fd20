# opengslb simulate --scenario FILE --seed 2003102
description: "Law 7: the end of errors is told within a minute, although the peer is dead"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: api.gslb.example.com, address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
        - { service: api.gslb.example.com, address: fd00:1::1 }
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: api.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
        - { service: api.gslb.example.com, address: fd00:2::1 }
  domains:
    - { name: "*.apps.gslb.example.com", regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: round-robin }
    - { name: db.gslb.example.com, regions: [ eu, us ], ttl: 10, public: true, routing_algorithm: failover }
    - { name: api.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: round-robin }
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 6m5s
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::2 ] }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: api.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.7.1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:7::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.2.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::2, port: 80 }
steps:
  - { at: 1m40s, for: 5m, power_cut: ow-1 }
  - { at: 3m20s, for: 1m40s, failing: { server: 10.0.2.1, share: 50% } }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 30
  ds_ttl: 30
  provider_ns_ttl: 30
  provider_dnskey_ttl: 30
peers: true
