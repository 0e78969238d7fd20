# opengslb simulate --scenario FILE --seed 2005146
description: "Law 7: a primary with only IPv6 harms the visitors who have only IPv4"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
    - name: us
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
  domains:
    - { name: "*.apps.gslb.example.com", regions: [ eu, us ], ttl: 10, public: true, routing_algorithm: weighted }
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: failover
      failback: manual
      failover_between: regions
      min_healthy_share: 0.6
      address_families: ipv4_first
  dns: { zones: [ gslb.example.com ], alias_networks: [ 10.0.8.0/24 ] }
  overwatch:
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 7m40s
hosts:
  - { address: 10.0.1.1, ipv6: fd00:1::1, serves_ipv6: true, spare: [ 10.0.1.11, fd00:8::1 ] }
  - { address: 10.0.2.1, ipv6: fd00:2::1, serves_ipv6: true, spare: [ 10.0.2.11, fd00:8::2 ] }
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.2.1, format: json }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.7.1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:7::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.1.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::1, port: 80 }
  - { service: "*.apps.gslb.example.com", address: 10.0.2.11, port: 80 }
  - { service: "*.apps.gslb.example.com", address: fd00:8::2, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.2, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.3, port: 80 }
outside_names:
  - { name: lb.example.net, addresses: [ 203.0.113.1 ] }
  - { name: next.example.net, addresses: [ 203.0.113.9 ] }
  - { name: host.example.net, addresses: [ 10.0.9.2 ] }
steps:
  - { at: 10s, for: 52s, leave: { name: carol, on: ow-1, ended_on: ow-1, jwt: block } }
  - { at: 30s, for: 32s, partition: [ identity-provider, overwatches ] }
  - { power_cut: ow-1, at: 32s, for: 3s }
  - { at: 35s, for: 1m, block: { from: ow-1, to: [ fd00:1::1 ], only: checks } }
  - { at: 43s, run: { on: ow-1, command: records set mail.gslb.example.com A 10.0.1.1, works_on: ow-1 } }
  - { at: 1m14s, for: 1m, failing: { server: 10.0.2.1, share: 50% } }
  - { at: 1m28s, for: 4m32s, slow_link: { from: ow-2, to: [ ow-1 ], by: 400ms } }
  - { at: 1m33s, run: { on: ow-2, command: "hosts replace ow-1 10.0.7.1,fd00:7::1", works_on: ow-1 } }
  - { at: 1m57s, for: 4m3s, block: { from: ow-1, to: [ servers ] } }
  - { at: 2m6s, run: { on: ow-1, command: records set gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 2m14s, for: 2m, crawler: { address: 10.0.1.1, gets_pages: false } }
  - { at: 2m24s, for: 10s, power_cut: ow-1 }
  - { at: 2m25s, for: 2m40s, resolves: { name: lb.example.net, to: [ 203.0.113.2, 2001:db8::2 ] } }
  - { at: 2m30s, for: 3s, power_cut: ow-1 }
  - { at: 2m33s, for: 3s, stop: ow-1 }
  - { at: 2m50s, run: { on: ow-1, command: records set gslb.example.com ALIAS db.gslb.example.com --ttl 5 } }
  - { at: 3m13s, run: { on: ow-1, command: records set shop.gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 3m17s, for: 52s, leave: { name: carol, on: ow-1, ended_on: ow-2, jwt: block } }
  - { at: 3m22s, for: 2m50s, resolver_fails: { on: ow-1, silent: true } }
  - { at: 3m32s, for: 2m40s, resolves: { name: lb.example.net, to: [ 203.0.113.3 ] } }
  - { at: 3m51s, for: 45s, flapping: { server: all, every: 23s } }
  - { disk_full: ow-1, at: 4m4s, for: 40s }
  - { at: 4m7s, for: 5s, flapping: { server: fd00:1::1, every: 35s } }
  - { at: 4m30s, for: 3s, crash: ow-1 }
  - { at: 5m56s, for: 4s, flapping: { server: fd00:1::1, every: 22s } }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 30
  ds_ttl: 30
  provider_ns_ttl: 30
  provider_dnskey_ttl: 30
peers: true
