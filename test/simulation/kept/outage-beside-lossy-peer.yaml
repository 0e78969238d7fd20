# opengslb simulate --scenario FILE --seed 2004055
description: "Law 7: the outage of restricted clients shows while the other servers fail only over a lossy link"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1, weight: 100 }
        - { service: db.gslb.example.com, address: 10.0.1.1, weight: 0 }
        - { service: app.gslb.example.com, address: fd00:1::1, weight: 100 }
        - { service: db.gslb.example.com, address: fd00:1::1, weight: 100 }
      allowed_regions: [ eu ]
    - name: us
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.2.1, weight: 100 }
        - { service: db.gslb.example.com, address: 10.0.2.1, weight: 100 }
        - { service: app.gslb.example.com, address: fd00:2::1, weight: 0 }
        - { service: db.gslb.example.com, address: fd00:2::1, weight: 100 }
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: round-robin
      answers: 2
      slow_start: 30s
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      failback: manual
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    geolocation: { custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ] }
    notifications: { group_wait: 8s, peer_wait: 15s }
installation: init
duration: 2m55s
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::2 ] }
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.7.1, port: 80 }
  - { service: app.gslb.example.com, address: fd00:7::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.1.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::1, port: 80 }
  - { service: app.gslb.example.com, address: 10.0.2.11, port: 80 }
  - { service: app.gslb.example.com, address: fd00:8::2, port: 80 }
steps:
  - { at: 40s, for: 15s, block: { from: ow-2, to: [ overwatches ] } }
  - { at: 42s, run: { on: ow-2, command: records set www.gslb.example.com A 10.0.8.82 } }
  - { at: 47s, run: { on: ow-1, command: records set www.gslb.example.com A 10.0.8.83 } }
  - { at: 1m, for: 3m, down: 10.0.1.1 }
  - { at: 1m, for: 3m, down: fd00:1::1 }
  - { at: 1m8s, for: 2m, slow_link: { from: ow-2, to: [ fd00:2::1 ], one_way: true, by: 3s } }
  - { at: 1m16s, for: 4m, lossy_link: { from: ow-2, share: 60% } }
  - { at: 1m25s, for: 45s, clock_step: { node: ow-2, by: 2h } }
  - { at: 1m26s, for: 2s, power_cut: ow-2 }
  - { at: 1m43s, run: { on: ow-2, command: drain ow-2 --reason work, works_on: ow-2 } }
  - { at: 1m51s, for: 45s, down: fd00:1::1 }
  - { at: 1m54s, run: { on: ow-1, command: records set www.gslb.example.com A 10.0.8.132 } }
  - { at: 1m59s, run: { on: ow-2, command: records set www.gslb.example.com A 10.0.8.133 } }
  - { at: 2m3s, run: { on: ow-2, command: hosts set ow-2 --address fd00:8::2, works_on: ow-2 } }
  - { at: 2m9s, for: 15s, block: { from: ow-1, to: [ overwatches ] } }
  - { at: 2m11s, run: { on: ow-1, command: records set www.gslb.example.com A 10.0.8.197 } }
  - { at: 2m16s, run: { on: ow-2, command: records set www.gslb.example.com A 10.0.8.198 } }
  - { at: 2m23s, run: { on: ow-2, command: undrain ow-2, works_on: ow-2 } }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 30
  ds_ttl: 30
  provider_ns_ttl: 30
  provider_dnskey_ttl: 30
peers: true
