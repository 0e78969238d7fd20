# opengslb simulate --scenario FILE --seed 2005161
description: "Law 7: an unsigned move that is taken back looks like a lost delegation in messages too"
configuration:
  regions:
    - name: eu
      health_check: { interval: 8s, timeout: 2s, path: /health, failure_threshold: 1 }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1, weight: 200 }
        - { service: db.gslb.example.com, address: 10.0.1.1, weight: 50 }
    - name: us
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1, weight: 100 }
        - { service: db.gslb.example.com, address: 10.0.2.1, weight: 50 }
        - { service: "*.apps.gslb.example.com", address: 10.0.2.2, weight: 200 }
        - { service: db.gslb.example.com, address: 10.0.2.2, weight: 100 }
    - name: ap
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.3.1, weight: 100 }
        - { service: db.gslb.example.com, address: 10.0.3.1, weight: 50 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us, ap ]
      ttl: 10
      routing_algorithm: round-robin
      slow_start: 30s
      address_families: ipv4_first
    - name: db.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 5
      routing_algorithm: failover
      failback: manual
      address_families: ipv4_first
  dns: { zones: [ gslb.example.com ], apex_ttl: 3 }
  overwatch:
    stale: { remove_after: 30s }
    notifications: { group_wait: 8s }
    dnssec: { dnskey_ttl: 3s, key_sync: { poll_interval: 20s, timeout: 5s } }
installation: init
duration: 8m35s
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 49s, move: { on: ow-2, to: overwatches, unsigned: true } }
  - { at: 1m, for: 2m, team: { on: ow-2, name: db.gslb.example.com, ttl: 5, force: false, jwt: true } }
  - { at: 1m6s, for: 45s, disk_full: ow-1 }
  - { at: 1m15s, for: 20s, lossy_link: { from: ow-1, share: 70% } }
  - { at: 1m18s, move: { on: ow-2, to: overwatches, unsigned: true } }
  - { at: 1m25s, for: 10s, down: 10.0.3.1 }
  - { at: 1m25s, for: 4m20s, failing: { server: 10.0.1.1, share: 50% } }
  - { at: 1m33s, for: 3m, stop: ow-1 }
  - at: 1m52s
    for: 5s
    team: { on: ow-2, name: db.gslb.example.com, ttl: 5, also: "*.apps.gslb.example.com", force: true, jwt: true }
  - { at: 2m10s, for: 2m30s, block: { from: ow-2, to: [ 10.0.1.1 ] } }
  - { at: 2m20s, step_back: true }
  - { at: 3m35s, for: 2m10s, failing: { server: 10.0.2.1, share: 50% } }
  - { at: 3m35s, for: 2m10s, failing: { server: 10.0.2.2, share: 50% } }
  - { at: 3m35s, for: 2m10s, failing: { server: 10.0.3.1, share: 50% } }
  - { at: 3m49s, for: 2m11s, block: { from: ow-2, to: [ ow-1 ] } }
  - { at: 4m43s, for: 5s, log_lost: ow-2 }
  - { at: 4m49s, move: { on: ow-2, to: provider, unsigned: true } }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 10
  ds_ttl: 3
  provider_ns_ttl: 40
  provider_dnskey_ttl: 10
peers: true
