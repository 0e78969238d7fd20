/**
 * All that this release sends only because programs of 0.8.0 require it, or act on it. This release reads none of it. Delete the file when
 * `oldest-release.ts` rejects 0.8.0, and the compiler shows each use.
 */

/** Without this flag at the end of `accept`, an agent rejects the overwatch. */
export const formerAcceptFields = { flag7: true } as const;

/** Without this mark at the start of the digest of its names, an agent reports neither passed requests nor an empty log. */
export const formerDigestMark = '+';

/** Without this field in `logs` of its admission, `join --access-log` fails. */
export const formerLogFields = { outdated: [] } as const;

/** The user agent of the command line that rejects a response without the fields below. */
export const formerCommandLine = /^opengslb\/0\.8\./;

type Body = Readonly<Record<string, unknown>>;

/** By method and path, a function that adds the fields to a successful response. */
export const formerResponseFields: ReadonlyMap<string, (body: Body) => Body> = new Map<string, (body: Body) => Body>([
  ['GET /api/v1/drain-status', (body) => ({ ...body, may_return: false })],
  ['GET /api/v1/drift', (body) => ({ ...body, guards: {} })],
  ['POST /api/v1/config/apply', (body) => ({ ...body, protected: true })],
  ['GET /api/v1/webhooks', (body) => ({ webhooks: (body.webhooks as Body[]).map((each) => ({ ...each, essential_problems: true })) })],
]);
