# opengslb simulate --scenario FILE --seed 2008017
description: "Law 2: a recovered canary gets both families when the only other IPv4 address is drained"
configuration:
  regions:
    - name: eu
      health_check: { interval: 8s, timeout: 2s, path: /health, failure_threshold: 2 }
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1, weight: 100 }
        - { service: app.gslb.example.com, address: fd00:1::1, weight: 100 }
      capacity: 150%
    - name: us
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.2.1, weight: 100 }
        - { service: app.gslb.example.com, address: fd00:2::1, weight: 100 }
      capacity: 150%
    - name: ap
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.3.1, weight: 200 }
        - { service: app.gslb.example.com, address: fd00:3::1, weight: 100 }
      capacity: 150%
  domains: [ { name: app.gslb.example.com, regions: [ eu, us, ap ], ttl: 10, routing_algorithm: round-robin } ]
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 2m45s
overwatches: 3
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::2 ] }
  - { address: 10.0.3.1, ipv6: fd00:3::1, serves_ipv6: true, spare: [ 10.0.3.11, fd00:8::3 ] }
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.7.1, port: 80 }
  - { service: app.gslb.example.com, address: fd00:7::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.1.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.2.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::2, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.3.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::3, port: 80 }
steps:
  - at: 41s
    for: 3m
    run:
      on: ow-3
      command: shift app.gslb.example.com --to us --percent 50 --reason canary
      at_end: shift app.gslb.example.com --end
  - { at: 54s, run: { on: ow-2, command: add app.gslb.example.com own=10.0.1.1:80, works_on: ow-1 } }
  - at: 1m14s
    for: 1m30s
    team: { on: ow-2, name: app.gslb.example.com, command: "add app.gslb.example.com own=[fd00:7::1]:80" }
  - { at: 1m19s, for: 1m, failing: { server: 10.0.2.1, share: 50% } }
  - { at: 1m21s, for: 1m, down: 10.0.2.1 }
  - { at: 1m21s, for: 1m, down: fd00:2::1 }
  - { at: 1m24s, run: { on: ow-2, command: servers remove app.gslb.example.com 10.0.1.1:80 --reason work } }
  - at: 1m28s
    for: 3m
    team: { on: ow-2, name: app.gslb.example.com, ttl: 2, without: 10.0.3.1, force: true, jwt: true }
  - { at: 1m33s, for: 2m, pause: ow-3 }
  - { at: 1m33s, for: 1m, down: 10.0.3.1 }
  - { at: 1m34s, run: { on: ow-2, command: add app.gslb.example.com eu=ow-1:80, works_on: ow-1 } }
  - { at: 1m39s, run: { on: ow-2, command: drain 10.0.1.1 --reason work --wait } }
  - { at: 2m13s, for: 3m, stall: { part: disk, of: overwatches, by: 200ms } }
  - { at: 2m17s, run: { on: ow-1, command: drain 10.0.3.1 --reason work --force } }
  - at: 2m22s
    for: 3m
    run:
      on: ow-1
      command: overrides set app.gslb.example.com 10.0.1.1 drain --reason work --expires-in 1m
      at_end: overrides clear app.gslb.example.com 10.0.1.1
  - { at: 2m29s, for: 10s, power_cut: ow-1 }
  - at: 2m32s
    run: { on: ow-1, command: drain 10.0.3.1 --service app.gslb.example.com --reason work --force --wait }
  - { at: 2m37s, for: 1m, down: fd00:1::1 }
  - { at: 2m44s, for: 2m, block: { from: overwatches, to: [ servers ], only: checks } }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 30
  ds_ttl: 30
  provider_ns_ttl: 30
  provider_dnskey_ttl: 30
peers: true
