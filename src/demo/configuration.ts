/** The configuration of the demo's overwatch. */
import { overwatchAddress, type Ports, servers, service, ttlSeconds, unsignedAcknowledgment } from './servers.ts';

/** Every answer contains all healthy servers. Intervals and TTL are short, so that changes are visible quickly. */
export function configurationText(ports: Ports): string {
  const serverLines = servers.map(({ address }) => `      - { address: ${address}, port: ${ports.web}, service: ${service} }`);
  return `mode: overwatch
overwatch:
  identity: { node_id: overwatch-1 }
  data_dir: data
  validation: { check_interval: 500ms, check_timeout: 400ms }
  dnssec:
    enabled: false
    security_acknowledgment: ${unsignedAcknowledgment}
dns:
  listen_address: ${overwatchAddress}:${ports.dns}
api:
  enabled: true
  address: ${overwatchAddress}:${ports.api}
regions:
  - name: demo
    health_check: { type: http, path: /health, failure_threshold: 2, success_threshold: 2 }
    servers:
${serverLines.join('\n')}
domains:
  - name: ${service}
    regions: [demo]
    routing_algorithm: round-robin
    answers: all
    ttl: ${ttlSeconds}
`;
}
