# opengslb simulate --scenario FILE --seed 2005012
description: "Law 3: a reported failure may give a sticky client of both families another region"
configuration:
  regions:
    - name: eu
      health_check: { interval: 8s, timeout: 1s, path: /health, failure_threshold: 2 }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
    - name: us
      health_check: { interval: 5s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.2.2 }
        - { service: db.gslb.example.com, address: 10.0.2.2 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::2 }
        - { service: db.gslb.example.com, address: fd00:2::2 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: sticky
      answers: all
      outlier_detection: false
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: failover
      failback: manual
      address_families: ipv4_first
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns:
    zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ]
    return_last_healthy: true
  overwatch:
    public_servers: true
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 5s }
    notifications: { group_wait: 8s }
    validation: {}
  guards: { min_healthy_servers: 2 }
duration: 2m15s
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 43s, for: 1m, block: { from: ow-2, to: [ fd00:1::1 ], only: checks } }
  - { at: 1m43s, for: 4m17s, block: { from: ow-1, to: [ servers ], only: checks } }
  - { at: 2m2s, for: 20s, down: 10.0.2.2 }
peers: true
