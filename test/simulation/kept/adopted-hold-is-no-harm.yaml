# opengslb simulate --scenario FILE --seed 945250
description: "Law 7: the hold that an overwatch has adopted from a peer outlasts the failures, and a muted name has a problem on a shared address"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.1.1 }, { service: db.gslb.example.com, address: 10.0.1.1 } ]
      allowed_regions: [ eu, us ]
    - name: us
      health_check: { interval: 8s, timeout: 2s, path: /health, failure_threshold: 2 }
      servers: [ { service: app.gslb.example.com, address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.1 } ]
    - name: ap
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.3.1 }, { service: db.gslb.example.com, address: 10.0.3.1 } ]
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 30
      routing_algorithm: sticky
      outlier_detection: false
    - name: db.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 5
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
  dns:
    zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ]
    return_last_healthy: false
    alias_networks: [ 10.0.8.0/24 ]
  overwatch:
    stale: { remove_after: 30s, threshold: 20s }
    geolocation: { custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ] }
    notifications: { group_wait: 8s }
    validation: { retry_interval: 1h, recheck_region_after: 1000 }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
duration: 9m
overwatches: 3
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
  - { address: 10.0.3.1 }
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.2, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.3, port: 80 }
outside_names:
  - { name: lb.example.net, addresses: [ 203.0.113.1 ] }
  - { name: next.example.net, addresses: [ 203.0.113.9 ] }
  - { name: host.example.net, addresses: [ 10.0.9.2 ] }
steps:
  - { at: 45s, for: 8s, down: 10.0.1.1 }
  - { at: 1m20s, for: 3m, block: { from: ow-2, to: [ servers ], only: checks } }
  - { at: 1m20s, for: 1m, failing: { server: 10.0.1.1, share: 50% } }
  - { at: 1m35s, for: 40s, block: { from: ow-3, to: [ servers ], only: checks } }
  - { at: 1m54s, run: { on: ow-2, command: records set gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 2m4s, for: 20s, down: 10.0.1.1 }
  - { at: 2m13s, for: 30s, resolves: { name: lb.example.net, to: failure } }
  - at: 2m16s
    for: 3m44s
    run: { on: ow-1, command: mute app.gslb.example.com --for 1h, at_end: mute app.gslb.example.com --end }
  - { at: 2m30s, for: 10s, power_cut: ow-2 }
  - { at: 3m15s, for: 2m50s, resolver_fails: { on: ow-3, silent: false } }
  - { at: 3m16s, run: { on: ow-3, command: records set shop.gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 3m22s, for: 2m38s, down: 10.0.2.1 }
  - { at: 3m35s, for: 2m40s, resolves: { name: lb.example.net, to: [ 203.0.113.3 ] } }
  - { at: 3m41s, for: 1m30s, late_updates: ow-1 }
  - { at: 4m7s, for: 1m53s, slip: { on: ow-3, replace: [ 10.0.3.1, 10.0.9.9 ], force: true } }
  - { at: 4m31s, for: 20s, down: 10.0.3.1 }
publish:
  zone: example.com
  conditional_updates: true
peers: true
