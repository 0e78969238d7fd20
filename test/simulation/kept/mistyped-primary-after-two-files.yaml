# opengslb simulate --scenario FILE --seed 4162
description: "Law 2: a file returns a drained server and replaces the manual primary by a mistyped address, which no peer may answer"
configuration:
  regions:
    - name: eu
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: app.gslb.example.com, address: 10.0.1.2 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
    - name: us
      servers: [ { service: app.gslb.example.com, address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.1 } ]
    - name: ap
      servers: [ { service: app.gslb.example.com, address: 10.0.3.1 }, { service: db.gslb.example.com, address: 10.0.3.1 } ]
  domains:
    - { name: app.gslb.example.com, regions: [ eu, us, ap ] }
    - { name: db.gslb.example.com, regions: [ eu, us, ap ], routing_algorithm: failover, failback: manual }
  dns: { zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ] }
duration: 2m5s
clients:
  cache: 0s
  second_address: true
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - at: 49s
    run: { on: ow-1, command: overrides set db.gslb.example.com 10.0.1.1 drain --reason work --expires-in 1m }
  - { at: 51s, for: 1m54s, slip: { on: ow-1, without: 10.0.1.1, revert_on: ow-2 } }
  - { at: 1m32s, for: 1m, slip: { on: ow-1, replace: [ 10.0.1.2, 10.0.9.9 ], revert_on: ow-2 } }
peers: true
