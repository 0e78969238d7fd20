# opengslb simulate --scenario FILE --seed 1
description: "Law 6: a drained server that has left the answers does not return when the other one fails"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.1.1 }, { service: app.gslb.example.com, address: 10.0.1.2 } ]
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: db.gslb.example.com, address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.2 } ]
  domains:
    - { name: app.gslb.example.com, regions: [ eu ], ttl: 5, routing_algorithm: round-robin }
    - { name: db.gslb.example.com, regions: [ us ], ttl: 5, routing_algorithm: failover, failback: manual }
  dns: { zones: [ gslb.example.com ] }
duration: 2m
steps:
  - { at: 20s, run: { on: ow-1, command: drain 10.0.1.2 --reason work } }
  - { at: 20s, run: { on: ow-1, command: drain 10.0.2.2 --reason work } }
  - { at: 50s, for: 1m, down: 10.0.1.1 }
  - { at: 50s, for: 1m, down: 10.0.2.1 }
  - { at: 80s, run: { on: ow-1, command: overrides set db.gslb.example.com 10.0.2.1 down --reason work --force } }
peers: true
