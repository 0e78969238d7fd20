# opengslb simulate --scenario FILE --seed 2003026
description: "Law 7: a name with two primaries stays harmed after the faults have ended"
configuration:
  regions:
    - name: eu
      health_check: { interval: 8s, timeout: 1s, path: /health, failure_threshold: 4 }
      servers: [ { service: "*.apps.gslb.example.com", address: fd00:1::1 }, { service: db.gslb.example.com, address: fd00:1::1 } ]
    - name: us
      health_check: { interval: 8s, timeout: 1s, path: /health, failure_threshold: 2 }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
    - name: ap
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.3.1 }
        - { service: db.gslb.example.com, address: 10.0.3.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:3::1 }
        - { service: db.gslb.example.com, address: fd00:3::1 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us, ap ]
      ttl: 30
      routing_algorithm: sticky
      address_families: ipv4_first
      aliases: [ alias-apps.gslb.example.com ]
    - name: db.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 5
      routing_algorithm: failover
      failback: manual
      when_all_unhealthy: servfail
      address_families: ipv4_first
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
installation: init
duration: 7m55s
overwatches: 3
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::2 ] }
  - { address: 10.0.3.1, ipv6: fd00:3::1, serves_ipv6: true, spare: [ 10.0.3.11, fd00:8::3 ] }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.7.1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:7::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.2.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::2, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.3.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::3, port: 80 }
steps:
  - { at: 18s, for: 44s, leave: { name: carol, on: ow-1, ended_on: ow-1, cancel: true, jwt: block } }
  - { at: 1m22s, for: 2m, block: { from: "[fd00:1::1]:80" } }
  - { at: 1m53s, for: 1m40s, run: { on: ow-1, command: drain ow-2 --reason work --wait, works_on: ow-2 } }
  - { at: 2m22s, for: 1m30s, block: { from: ow-1, to: [ servers ], only: checks } }
  - { at: 2m42s, for: 1m30s, block: { from: ow-3, to: [ fd00:1::1 ], only: checks } }
  - { at: 2m46s, for: 3s, power_cut: ow-2 }
  - { at: 3m6s, for: 1m50s, leave: { name: carol, on: ow-3, ended_on: ow-3, jwt: block } }
  - { at: 3m16s, for: 2m44s, block: { from: ow-3, to: [ servers ] } }
  - { at: 3m48s, run: { on: ow-2, command: undrain ow-2, works_on: ow-2 } }
  - { at: 4m25s, for: 1m35s, block: { from: ow-3, to: [ servers ] } }
  - { at: 4m42s, for: 5s, block: { from: ow-3, to: [ servers ] } }
  - { at: 4m51s, for: 20s, block: { from: ow-3, to: [ servers ] } }
  - { at: 4m54s, for: 5s, block: { from: ow-3, to: [ servers ] } }
  - { at: 5m12s, for: 3s, stop: ow-2 }
  - { at: 5m30s, for: 30s, lossy_link: { from: ow-1, to: [ 10.0.2.1 ], one_way: true, share: 40% } }
  - { at: 5m31s, for: 29s, block: { from: ow-3, to: [ servers ] } }
  - { at: 5m36s, for: 5s, power_cut: ow-1 }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 30
  ds_ttl: 30
  provider_ns_ttl: 30
  provider_dnskey_ttl: 30
peers: true
