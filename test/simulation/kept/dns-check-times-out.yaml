# opengslb simulate --scenario FILE --seed 945078
description: "Laws 2 and 7: closer looks do not delay a threshold of 2, and a database that loads beside a full disk is recorded"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s, path: /health, type: dns, query_name: example.net }
      servers:
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.1.2 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
      continents: [ EU ]
    - name: us
      health_check: { interval: 5s, timeout: 1s, path: /health, type: dns, query_name: example.net }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.2.2 }
        - { service: db.gslb.example.com, address: 10.0.2.2 }
      countries: [ MA ]
    - name: ap
      health_check: { interval: 5s, timeout: 1s, path: /health, type: dns, query_name: example.net }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.3.1 }, { service: db.gslb.example.com, address: 10.0.3.1 } ]
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us, ap ]
      ttl: 30
      routing_algorithm: learned_latency
      address_families: ipv4_first
    - name: db.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 5
      routing_algorithm: geolocation
      fallback_cname: status.example.net
      health_check: { failure_threshold: 2 }
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s }
    geolocation:
      custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ]
      database_path: /etc/country.mmdb
      asn_database_path: /etc/asn.mmdb
    notifications: { group_wait: 8s, peer_wait: 15s }
    latency_learning: { exploration_percent: 0 }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 9m
agents:
  - name: web-eu-7
    region: eu
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.1.7, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.7, port: 80 }
  - name: web-us-7
    region: us
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.2.7, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.2.7, port: 80 }
  - name: web-ap-7
    region: ap
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.3.7, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.3.7, port: 80 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.2, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.3, port: 80 }
outside_names:
  - { name: lb.example.net, addresses: [ 203.0.113.1 ] }
  - { name: next.example.net, addresses: [ 203.0.113.9 ] }
  - { name: host.example.net, addresses: [ 10.0.9.2 ] }
providers:
  - { asn: 64500, country: MA, networks: [ 198.19.128.0/24, 198.18.128.0/20, 2001:db8:100::/40 ] }
  - { asn: 64501, country: DE, networks: [ 198.19.129.0/24, 198.18.144.0/20, 2001:db8:200::/40 ] }
steps:
  - at: 1s
    connections: { networks: [ 198.18.128.0/24, 198.18.129.0/24, 198.18.130.0/24, 2001:db8:100::/48 ], nearest: [ eu, us, ap ] }
  - at: 3s
    connections:
      networks: [ 198.18.144.0/24, 198.18.145.0/24, 198.18.146.0/24, 2001:db8:200::/48 ]
      nearest: [ us, ap, eu ]
      once: true
  - { at: 47s, for: 3m, lossy_link: { from: ow-1, one_way: true, share: 40% } }
  - { at: 59s, run: { on: ow-2, command: records set gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 1m5s, run: { on: ow-2, command: records set shop.gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 1m14s, for: 2m50s, resolver_fails: { on: ow-2, silent: true } }
  - { at: 1m18s, for: 2m40s, resolves: { name: lb.example.net, to: [ 10.0.8.1 ] } }
  - { at: 1m24s, for: 2m40s, resolves: { name: lb.example.net, to: [ 203.0.113.3 ] } }
  - { at: 1m48s, for: 3s, crash: web-eu-7 }
  - at: 1m52s
    for: 3m
    block: { from: overwatches, to: [ 10.0.1.2, 10.0.2.1, 10.0.2.2, 10.0.3.1, 10.0.1.7, 10.0.2.7, 10.0.3.7, agents ] }
  - { at: 2m8s, for: 3m, databases_lost: ow-2 }
  - { at: 2m9s, for: 3s, crash: ow-2 }
  - { at: 2m11s, for: 3m, latency: { on: ow-2, networks: [ 198.18.131.0/24 ], nearest: [ ap, eu, us ] } }
  - at: 2m35s
    for: 3m
    connections: { networks: [ 198.18.144.0/24, 198.18.145.0/24, 198.18.146.0/24, 2001:db8:200::/48 ], nearest: [ us, ap, eu ] }
  - { at: 2m39s, for: 2m, resolves: { name: next.example.net, to: failure } }
  - { at: 2m40s, run: { on: ow-2, command: records set gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 2m47s, for: 5s, log_lost: ow-2 }
  - { at: 2m54s, run: { on: ow-2, command: records set gslb.example.com ALIAS next.example.net --ttl 5 } }
  - { at: 2m56s, for: 2m, databases_lost: ow-2 }
  - { at: 2m57s, for: 3s, crash: ow-2 }
  - { at: 3m18s, for: 45s, drain: web-eu-7 }
  - at: 3m40s
    for: 1m
    connections: { networks: [ 198.18.144.0/24, 198.18.145.0/24, 198.18.146.0/24, 2001:db8:200::/48 ], nearest: [ ap, eu, us ] }
  - { at: 3m50s, for: 2m10s, disk_full: ow-2 }
peers: true
