# opengslb simulate --scenario FILE --seed 137470
description: "Law 4: an overwatch that has lost its log and reaches only IPv6 does not learn the IPv4 primary"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: api.gslb.example.com, address: 10.0.1.1 }
        - { service: app.gslb.example.com, address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
        - { service: api.gslb.example.com, address: fd00:1::1 }
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: api.gslb.example.com, address: 10.0.2.1 }
        - { service: app.gslb.example.com, address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
        - { service: api.gslb.example.com, address: fd00:2::1 }
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      routing_algorithm: round-robin
      slow_start: 30s
      fallback_cname: status.example.net
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      routing_algorithm: failover
      failback: manual
      address_families: independent
    - { name: api.gslb.example.com, regions: [ eu, us ], ttl: 10, routing_algorithm: weighted }
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s, threshold: 20s }, notifications: { group_wait: 8s } }
installation: init
duration: 5m50s
overwatches: 3
agents:
  - name: web-us-2
    region: us
    backends:
      - { service: app.gslb.example.com, address: 10.0.2.2, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.2.2, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.2.2, port: 80 }
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 3m46s, for: 5s, log_lost: ow-3 }
  - { at: 3m46s, for: 1m30s, block: { from: ow-3, to: [ 10.0.1.1, 10.0.2.1, 10.0.2.2, agents ] } }
peers: true
