# opengslb simulate --scenario FILE --seed 2005100
description: "Law 7: a name with the algorithm latency is moved while one of its servers is held"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.1.1 }, { service: db.gslb.example.com, address: 10.0.1.1 } ]
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.1 } ]
  domains:
    - { name: app.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: latency }
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: failover
      failback: manual
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
installation: init
duration: 5m45s
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 49s, for: 2m, stall: { part: disk, of: overwatches, by: 1s } }
  - { at: 49s, for: 1m, down: 10.0.2.1 }
  - at: 50s
    run: { on: ow-2, command: overrides set db.gslb.example.com 10.0.1.1 down --reason work --force --expires-in 1m }
  - { at: 1m29s, for: 2m, failing: { server: 10.0.2.1, share: 20% } }
  - { at: 3m12s, for: 2m48s, pause: ow-1 }
  - { at: 3m29s, for: 1m, down: 10.0.1.1 }
peers: true
