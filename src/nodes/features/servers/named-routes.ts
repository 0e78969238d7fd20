/** Routes that add, change and remove servers with a DNS name. Its addresses are listed with the other servers, once they are looked up. */

import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { executeOrDryRun } from '../../../api/execute-command.ts';
import type { Api } from '../../../api/http/server.ts';
import type { commandQuery } from '../../../api/operations/command-fields.ts';
import { addNamedServer, removeNamedServer, updateNamedServer } from '../../../api/operations/servers.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { ChangeNamedServer } from '../../../commands/command.ts';

interface NamedRequest {
  readonly params: { readonly service: string; readonly server: Pick<ChangeNamedServer, 'dnsName' | 'port'> };
  readonly query: z.output<typeof commandQuery>;
}

export function namedServerRoutes(api: Api, context: RouteContext): void {
  async function send(
    request: FastifyRequest & NamedRequest,
    action: ChangeNamedServer['action'],
    settings: ChangeNamedServer['settings'],
  ) {
    const { params, query } = request;
    const command = { kind: 'changeNamedServer', action, service: params.service, ...params.server, settings, force: query.force } as const;
    return executeOrDryRun(context, request, command);
  }

  serve(api, addNamedServer, (request) => send(request, 'add', request.body));
  serve(api, updateNamedServer, (request) => send(request, 'update', request.body));
  serve(api, removeNamedServer, (request) => send(request, 'remove', {}));
}
