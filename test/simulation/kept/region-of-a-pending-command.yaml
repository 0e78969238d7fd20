# opengslb simulate --scenario FILE --seed 2008109
description: "Law 1: a server may be in either region while the command that moves it awaits a peer"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.1.1 }, { service: app.gslb.example.com, address: fd00:1::1 } ]
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.2.1 }, { service: app.gslb.example.com, address: fd00:2::1 } ]
  domains: [ { name: app.gslb.example.com, regions: [ eu, us ], ttl: 5, public: true, routing_algorithm: failover } ]
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
installation: init
duration: 1m55s
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::2 ] }
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.7.1, port: 80 }
  - { service: app.gslb.example.com, address: fd00:7::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.1.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.2.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::2, port: 80 }
steps:
  - { at: 36s, run: { on: ow-2, command: records set mail.gslb.example.com A 10.0.1.1, works_on: ow-1 } }
  - { at: 1m6s, run: { on: ow-2, command: add app.gslb.example.com own=10.0.1.1:80, works_on: ow-1 } }
  - at: 1m26s
    for: 1m30s
    team: { on: ow-2, name: app.gslb.example.com, command: "add app.gslb.example.com own=[fd00:7::1]:80" }
  - { at: 1m42s, for: 2m, pause: ow-1 }
  - { at: 1m46s, run: { on: ow-2, command: add app.gslb.example.com eu=ow-1:80, works_on: ow-1 } }
peers: true
