# opengslb simulate --scenario FILE --seed 2007043
description: "Law 4: status shows a tie about any answered server of the primary region"
configuration:
  regions:
    - { name: eu, health_check: { interval: 8s, timeout: 2s, path: /health, failure_threshold: 4 }, servers: [] }
    - name: us
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1, weight: 200 }
        - { service: db.gslb.example.com, address: 10.0.2.1, weight: 100 }
        - { service: api.gslb.example.com, address: 10.0.2.1, weight: 200 }
        - { service: "*.apps.gslb.example.com", address: 10.0.2.2, weight: 50 }
        - { service: db.gslb.example.com, address: 10.0.2.2, weight: 100 }
        - { service: api.gslb.example.com, address: 10.0.2.2, weight: 0 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: round-robin
      slow_start: 30s
      address_families: ipv4_first
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: failover
      failback: manual
      failover_between: regions
      min_healthy_share: 0.6
      fallback_cname: status.example.net
    - name: api.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: round-robin
      fallback_cname: status.example.net
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
installation: init
duration: 6m
agents:
  - name: web-eu-1
    region: eu
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.1.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.1, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.1.1, port: 80 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: api.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 46s, for: 3m, block: { from: ow-1, to: [ servers ], only: checks } }
  - { at: 1m26s, for: 2m, down: 10.0.1.1 }
  - at: 1m58s
    for: 2m
    team: { on: ow-2, name: api.gslb.example.com, ttl: 1, also: "*.apps.gslb.example.com", force: true }
  - { at: 2m37s, for: 2m, block: { from: overwatches, to: [ agents ], only: gossip } }
  - { at: 2m47s, for: 3m13s, slow_link: { from: ow-1, to: [ 10.0.2.1 ], one_way: true, by: 3s } }
  - { at: 3m9s, for: 3s, power_cut: ow-2 }
  - { at: 3m16s, for: 2m44s, power_cut: web-eu-1 }
  - { at: 3m24s, for: 1m, crash: web-eu-1 }
  - { at: 3m40s, for: 1m, down: 10.0.1.1 }
  - { at: 3m40s, for: 1m, crash: web-eu-1 }
  - { at: 3m52s, for: 45s, down: 10.0.2.1 }
  - { at: 3m57s, for: 1m, down: 10.0.1.1 }
  - at: 4m24s
    for: 1m36s
    team: { on: ow-2, name: api.gslb.example.com, command: domains set api.gslb.example.com ttl=7 --force --reason work }
  - { at: 4m29s, for: 1m31s, power_cut: web-eu-1 }
  - { at: 4m33s, for: 1m27s, crash: web-eu-1 }
  - { at: 4m43s, for: 1m27s, down: 10.0.1.1 }
peers: true
