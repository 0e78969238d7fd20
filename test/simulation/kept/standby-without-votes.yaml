# opengslb simulate --scenario FILE --seed 2002067
description: "Law 2: a takeover waits for missing votes on the first standby"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: app.gslb.example.com, address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: app.gslb.example.com, address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
    - name: ap
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.3.1 }
        - { service: db.gslb.example.com, address: 10.0.3.1 }
        - { service: app.gslb.example.com, address: fd00:3::1 }
        - { service: db.gslb.example.com, address: fd00:3::1 }
  domains:
    - { name: app.gslb.example.com, regions: [ eu, us, ap ], ttl: 5, routing_algorithm: round-robin }
    - { name: db.gslb.example.com, regions: [ eu, us, ap ], ttl: 5, routing_algorithm: failover, failback: manual }
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s, threshold: 20s }, notifications: { group_wait: 8s } }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 4m45s
overwatches: 3
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::2 ] }
  - { address: 10.0.3.1, ipv6: fd00:3::1, serves_ipv6: true, spare: [ 10.0.3.11, fd00:8::3 ] }
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.7.1, port: 80 }
  - { service: app.gslb.example.com, address: fd00:7::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.1.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.2.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::2, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.3.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::3, port: 80 }
steps:
  - { at: 1m40s, for: 5m, partition: [ ow-2, ow-3 ] }
  - { at: 3m20s, for: 5m, power_cut: ow-1 }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 30
  ds_ttl: 30
  provider_ns_ttl: 30
  provider_dnskey_ttl: 30
peers: true
