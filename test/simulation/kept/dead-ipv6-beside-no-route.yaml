# opengslb simulate --scenario FILE --seed 1
description: "Law 2: an overwatch without a route for IPv6 leaves an IPv6 address that its peer finds dead"
configuration:
  regions:
    - name: eu
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1 }
        - { service: app.gslb.example.com, address: "fd00:1::1" }
        - { service: app.gslb.example.com, address: "fd00:1::2" }
  domains: [ { name: app.gslb.example.com, regions: [ eu ] } ]
  dns: { zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ] }
duration: 12m
steps:
  - { at: 5s, no_ipv6: ow-1 }
  - { at: 70s, down: "fd00:1::1" }
peers: true
