# opengslb simulate --scenario FILE --seed 945262
description: "Law 6: an overwatch that has lost its log does not move a host without its servers"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s, path: /health, type: icmp }
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1 }
        - { service: app.gslb.example.com, address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
        - { service: app.gslb.example.com, address: 10.0.1.2 }
        - { service: app.gslb.example.com, address: fd00:1::2 }
        - { service: db.gslb.example.com, address: fd00:1::2 }
  domains:
    - { name: app.gslb.example.com, regions: [ eu ], ttl: 30, routing_algorithm: round-robin }
    - name: db.gslb.example.com
      regions: [ eu ]
      ttl: 30
      routing_algorithm: failover
      failover_between: regions
      min_healthy_share: 0.6
      when_all_unhealthy: last_healthy
      address_families: ipv4_first
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 9m
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.1.2, ipv6: fd00:1::2, serves_ipv6: true, spare: [ 10.0.1.21, fd00:8::2 ] }
access_logs:
  - { address: 10.0.1.1, format: combined }
  - { address: 10.0.1.2, format: combined }
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.7.1, port: 80 }
  - { service: app.gslb.example.com, address: fd00:7::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.1.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.1.21, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::2, port: 80 }
steps:
  - { at: 44s, for: 2m, block: { from: ow-1, to: [ ow-2 ] } }
  - { at: 48s, run: { on: ow-2, command: dnssec rotate gslb.example.com } }
  - at: 1m2s
    for: 2m
    run: { on: ow-1, command: zones add other.example.net, at_end: zones remove other.example.net --reason work --force }
  - { at: 1m8s, for: 5s, log_lost: ow-2 }
  - { at: 1m16s, for: 3m, block: { from: 10.0.1.1:80 } }
  - { at: 1m16s, for: 3m, block: { from: "[fd00:1::1]:80" } }
  - { at: 1m27s, for: 2m, flapping: { server: 10.0.1.1, every: 25s } }
  - { at: 1m45s, run: { on: ow-2, command: "hosts set ow-1 --address 10.0.1.11,fd00:8::1", works_on: ow-1 } }
  - { at: 1m57s, for: 3s, crash: ow-2 }
  - { at: 2m25s, for: 1m40s, run: { on: ow-1, command: drain ow-1 --reason work --wait, works_on: ow-1 } }
  - { at: 2m46s, for: 1m30s, down: 10.0.1.2 }
  - at: 4m6s
    for: 1m30s
    run:
      on: ow-2
      command: records add pool-162.gslb.example.com A 10.0.8.1
      at_end: records remove pool-162.gslb.example.com A 10.0.8.1
  - { at: 4m8s, run: { on: ow-2, command: records add pool-162.gslb.example.com A 10.0.8.2 } }
  - { at: 4m20s, run: { on: ow-2, command: undrain ow-1, works_on: ow-1 } }
  - { at: 5m51s, for: 3s, crash: ow-1 }
  - { at: 7m24s, for: 1m20s, pages_fail: { server: all, share: 20% } }
  - { at: 7m33s, for: 1m20s, access_log_rotated: { address: 10.0.1.2, truncate: true } }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 30
  ds_ttl: 30
  provider_ns_ttl: 30
  provider_dnskey_ttl: 30
peers: true
