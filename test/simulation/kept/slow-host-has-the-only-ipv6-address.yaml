# opengslb simulate --scenario FILE --seed 1
description: "Law 2: a slow host that falls silent leaves by its threshold, although it has the only IPv6 address of the name"
configuration:
  dns: { zones: [ gslb.example.com ] }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s, failure_threshold: 2 }
      servers: [ { service: app.gslb.example.com, address: 10.0.1.1 } ]
    - name: us
      health_check: { interval: 5s, timeout: 1s, failure_threshold: 2 }
      servers: [ { service: app.gslb.example.com, address: 10.0.2.1 }, { service: app.gslb.example.com, address: fd00:2::1 } ]
  domains: [ { name: app.gslb.example.com, regions: [ eu, us ], ttl: 5, routing_algorithm: weighted } ]
installation: init
duration: 3m
steps:
  - { at: 1m, for: 2m, slow: { server: fd00:2::1, by: 800ms } }
  - { at: 1m, for: 2m, slow: { server: 10.0.2.1, by: 800ms } }
  - { at: 2m, for: 1m, block: { from: overwatches, to: [ 10.0.2.1, fd00:2::1 ] } }
