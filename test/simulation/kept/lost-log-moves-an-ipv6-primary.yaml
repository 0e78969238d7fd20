# opengslb simulate --scenario FILE --seed 945072
description: "Law 4: an overwatch that has lost its log takes a primary whose IPv4 address was removed"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 2s, path: /health, type: icmp }
      servers:
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::2 }
        - { service: db.gslb.example.com, address: fd00:1::2 }
        - { service: db.gslb.example.com, address: 10.0.1.3 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::3 }
        - { service: db.gslb.example.com, address: fd00:1::3 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu ]
      ttl: 5
      routing_algorithm: failover
      failback: manual
      address_families: ipv4_first
      health_check: { failure_threshold: 4, success_threshold: 3 }
    - name: db.gslb.example.com
      regions: [ eu ]
      ttl: 10
      routing_algorithm: failover
      fallback_cname: status.example.net
      failback: manual
      health_check: { failure_threshold: 4, success_threshold: 3 }
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 9m
overwatches: 3
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.1.2, ipv6: fd00:1::2, serves_ipv6: true, spare: [ 10.0.1.21, fd00:8::2 ] }
  - { address: 10.0.1.3, ipv6: fd00:1::3, serves_ipv6: true, spare: [ 10.0.1.31, fd00:8::3 ] }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.7.1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:7::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.21, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::2, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.31, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::3, port: 80 }
steps:
  - { at: 58s, run: { on: ow-3, command: records set mail.gslb.example.com A 10.0.1.1, works_on: ow-1 } }
  - { at: 1m22s, for: 3m, block: { from: 10.0.1.3:80 } }
  - { at: 1m22s, for: 3m, block: { from: "[fd00:1::3]:80" } }
  - { at: 1m29s, for: 4m20s, slow: { server: all, by: 900ms } }
  - { at: 1m39s, for: 3m, lossy_link: { from: ow-2, to: [ ow-1 ], share: 10% } }
  - { at: 1m48s, run: { on: ow-3, command: remove *.apps.gslb.example.com ow-1, works_on: ow-1 } }
  - { at: 2m10s, run: { on: ow-1, command: failover db.gslb.example.com --to 10.0.1.2 --reason work } }
  - { at: 2m18s, run: { on: ow-1, command: failover db.gslb.example.com --to 10.0.1.1 --reason work } }
  - { at: 2m27s, for: 1m30s, pause: ow-2 }
  - { at: 2m28s, run: { on: ow-1, command: mute ow-3 --for 180s } }
  - { at: 2m32s, run: { on: ow-1, command: failover db.gslb.example.com --to fd00:1::2 --reason work } }
  - { at: 2m47s, for: 50s, down: 10.0.1.1 }
  - { at: 2m52s, for: 1m30s, power_cut: ow-1 }
  - { at: 2m58s, run: { on: ow-3, command: add *.apps.gslb.example.com eu=ow-1:80, works_on: ow-1 } }
  - { at: 3m10s, for: 45s, down: 10.0.1.1 }
  - { at: 3m32s, for: 2m28s, slip: { on: ow-3, replace: [ 10.0.1.1, 10.0.9.9 ] } }
  - { at: 4m6s, for: 45s, slow_link: { from: ow-3, to: [ ow-1 ], by: 400ms } }
  - { at: 4m42s, for: 45s, down: fd00:1::1 }
  - { at: 4m59s, for: 45s, slip: { on: ow-2, replace: [ 10.0.1.1, 10.0.9.9 ], revert_on: ow-2 } }
  - { at: 4m59s, for: 45s, down: 10.0.1.3 }
  - { at: 5m55s, for: 5s, log_lost: ow-3 }
  - { at: 7m27s, for: 5s, log_lost: ow-3 }
  - { at: 7m44s, for: 5s, log_lost: ow-3 }
peers: true
