# opengslb simulate --scenario FILE --seed 2002098
description: "Law 2: a server that falls silent leaves without waiting for the timeout of a closer look"
configuration:
  regions:
    - name: eu
      health_check: { interval: 8s, timeout: 2s, path: /health, failure_threshold: 2 }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.1.2 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::2 }
        - { service: db.gslb.example.com, address: fd00:1::2 }
      allowed_regions: [ eu ]
    - name: us
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
  domains:
    - { name: "*.apps.gslb.example.com", regions: [ eu, us ], ttl: 30, public: true, routing_algorithm: weighted }
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      failback: manual
      when_all_unhealthy: all
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s, threshold: 20s }
    geolocation: { custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ] }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 5m25s
overwatches: 3
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.1.2, ipv6: fd00:1::2, serves_ipv6: true, spare: [ 10.0.1.21, fd00:8::2 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::3 ] }
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.1.2, format: json }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.7.1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:7::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.21, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::2, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.2.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::3, port: 80 }
steps:
  - { at: 6s, for: 1m38s, leave: { name: carol, on: ow-3, ended_on: ow-3, cancel: true } }
  - { at: 43s, run: { on: ow-1, command: overrides set db.gslb.example.com 10.0.2.1 up --reason work } }
  - { at: 1m5s, for: 3m, down: 10.0.1.1 }
  - { at: 1m5s, for: 3m, down: fd00:1::1 }
  - { at: 1m5s, for: 3m, down: 10.0.1.2 }
  - { at: 1m5s, for: 3m, down: fd00:1::2 }
  - { at: 1m16s, for: 3m, block: { from: ow-2, to: [ 10.0.1.1:80, "[fd00:1::1]:80" ] } }
  - { at: 1m30s, run: { on: ow-1, command: freeze --for 2m --reason work, works_on: ow-1 } }
  - { at: 1m45s, run: { on: ow-1, command: mute ow-1 --for 120s } }
  - { at: 2m10s, run: { on: ow-1, command: hosts set ow-1 --address 10.0.1.11, works_on: ow-1 } }
  - { at: 2m22s, for: 2m, pages_fail: { server: 10.0.1.1, share: 50% } }
  - { at: 3m14s, for: 1m40s, leave: { name: carol, on: ow-1, ended_on: ow-2, cancel: true } }
  - at: 4m8s
    for: 1m52s
    run: { on: ow-1, command: overrides set db.gslb.example.com 10.0.1.2 drain --reason work, at_end: undo --reason work }
  - { at: 4m44s, for: 5s, run: { on: ow-2, command: freeze --for 7m --reason work, at_end: freeze --end } }
  - at: 4m45s
    for: 1m15s
    run:
      on: ow-1
      command: overrides set db.gslb.example.com 10.0.1.1 drain --reason work
      at_end: overrides clear db.gslb.example.com 10.0.1.1
  - at: 4m45s
    for: 1m15s
    run:
      on: ow-2
      command: freeze --for 7m --service db.gslb.example.com --reason work
      at_end: freeze --end --service db.gslb.example.com
  - at: 4m45s
    for: 20s
    run:
      on: ow-1
      command: overrides set db.gslb.example.com 10.0.1.2 up --reason work
      at_end: overrides clear db.gslb.example.com 10.0.1.2
  - { stop: ow-1, at: 4m49s, for: 10s }
  - { at: 5m, for: 35s, block: { from: overwatches, to: [ servers ], only: checks } }
peers: true
