# opengslb simulate --scenario FILE --seed 105219
description: "Law 7, Lights are true: no server works for the restricted client 10.200.0.0, but no webhook has received
  a critical message"
configuration:
  regions:
    - name: eu
      health_check: { interval: 10s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1, weight: 0 }
        - { service: db.gslb.example.com, address: 10.0.1.1, weight: 0 }
      allowed_regions: [ eu ]
    - name: us
      health_check: { interval: 10s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.2.1, weight: 200 }
        - { service: db.gslb.example.com, address: 10.0.2.1, weight: 50 }
  domains:
    - { name: app.gslb.example.com, regions: [ eu, us ], ttl: 5, routing_algorithm: round-robin, answers: 2 }
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
      failover_between: regions
      min_healthy_share: 0.6
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    geolocation: { custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ] }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
installation: init
duration: 3m10s
overwatches: 1
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 1m7s, for: 2m, down: 10.0.1.1 }
peers: true
