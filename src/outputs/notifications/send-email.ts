/**
 * Sends one email by SMTP (RFC 5321). As with a request, the message is sent only after `mayStillSend` agrees
 * on the open connection.
 *
 *     scheme   login   encryption
 *     smtps    any     TLS from the start
 *     smtp     yes     STARTTLS, or nothing is sent
 *     smtp     no      STARTTLS if the server offers it
 */
import { isIP, type Socket } from 'node:net';
import { unescape as percentDecoded } from 'node:querystring';
import { parseMonitorUrl } from '../../base/values/monitor-url.ts';
import type { Connection } from '../../events/settings/connection.ts';
import { type Attempt, attempt } from '../../inputs/health/attempt.ts';
import type { CheckTarget } from '../../inputs/health/check.ts';
import { openConnection, tlsServerName } from '../../inputs/health/connection/connection.ts';
import { createTlsContexts } from '../../inputs/health/connection/tls-contexts.ts';
import { printableReason, reasonOfCode } from '../../inputs/health/failure-reasons.ts';
import { urlTarget } from '../../inputs/health/url-target.ts';
import type { Outcome, SendOptions } from './send-message.ts';

export interface Email {
  /** A secret. */
  readonly url: string;
  readonly from: string;
  readonly to: readonly string[];
  readonly subject: string;
  readonly text: string;
  /** With its secrets. */
  readonly connection: Connection;
}

interface SmtpError extends Error {
  readonly code?: string | undefined;
  readonly command?: string | undefined;
  readonly responseCode?: number | undefined;
}

/** Never rejects. */
export async function sendEmail(email: Email, { timeoutMs, signal, mayStillSend }: SendOptions): Promise<Outcome> {
  const { from, to, subject, text, connection } = email;
  const url = URL.canParse(email.url) ? new URL(email.url) : undefined;
  const secure = url?.protocol === 'smtps:';
  const server = parseMonitorUrl(`${secure ? 'tls' : 'tcp'}://${url?.hostname}:${url?.port || (secure ? 465 : 25)}`);
  if (url === undefined || typeof server === 'string') return { kind: 'rejected', reason: 'the URL is not valid' };
  const target: CheckTarget = {
    ...urlTarget(server, connection, {}),
    resolvesName: true,
    timeoutMs,
    method: 'GET',
    headers: {},
    expectedStatus: [],
  };
  const [{ default: SmtpConnection }, { default: MailComposer }] = await Promise.all([
    import('nodemailer/lib/smtp-connection'),
    import('nodemailer/lib/mail-composer'),
  ]);
  const tlsContexts = createTlsContexts();
  let isSent = false;
  let outcome: Outcome | undefined;

  const converse = (attempt: Attempt, socket: Socket) => {
    attempt.enter('firstByte');
    const host = target.serverName ?? tlsServerName(target.address);
    const { secureContext } = tlsContexts.get(target);
    const tls = { secureContext, rejectUnauthorized: target.verifyTls, ...(isIP(host) === 0 && { servername: host }) };
    const hasLogin = url.username !== '';
    const session = new SmtpConnection({ connection: socket, host, secure, secured: secure, requireTLS: hasLogin, tls });
    attempt.atEnd(() => session.close());
    const end = (result: Outcome) => {
      outcome ??= result;
      attempt.end(null);
    };
    const fail = (error: SmtpError) =>
      end({ kind: isSent && error.responseCode === undefined ? 'unclear' : 'rejected', reason: smtpReasonOf(error) });
    const send = (error?: SmtpError | null) => {
      if (error) return fail(error);
      if (!mayStillSend()) return end({ kind: 'withheld' });
      // RFC 3834: no replies about vacations.
      const message = new MailComposer({ from, to: [...to], subject, text, headers: { 'Auto-Submitted': 'auto-generated' } }).compile();
      isSent = true;
      session.send({ from, to: [...to] }, message.createReadStream(), (error, info) => {
        if (error) return fail(error);
        const rejected = info?.rejected ?? [];
        session.quit();
        end({ kind: 'accepted', ...(rejected.length > 0 && { reason: `the mail server rejected ${rejected.join(', ')}` }) });
      });
    };
    session.on('error', fail).connect((error) => {
      if (error || !hasLogin) return send(error);
      session.login({ user: percentDecoded(url.username), pass: percentDecoded(url.password) }, send);
    });
  };
  const { error } = await attempt(target, signal, (attempt) =>
    openConnection(attempt, { tlsContexts }, (socket) => converse(attempt, socket)),
  );
  return outcome ?? { kind: isSent ? 'unclear' : 'rejected', reason: signal.aborted ? 'the node stopped' : String(error) };
}

/** Without the text of a reply, which may repeat the login. */
function smtpReasonOf({ code, command, responseCode, message }: SmtpError): string {
  const status = responseCode === undefined ? '' : ` (${responseCode})`;
  if (code === 'EAUTH') return `the mail server rejected the login${status}`;
  if (code === 'ETLS' && responseCode !== undefined) return `the mail server rejected STARTTLS${status}, so nothing was sent`;
  if (code === 'EENVELOPE') return `the mail server rejected the ${command === 'MAIL FROM' ? 'sender' : 'recipients'}${status}`;
  if (responseCode !== undefined) return `the mail server answered ${responseCode}`;
  // The library replaces the codes of TLS errors.
  if (/altnames/.test(message)) return reasonOfCode('ERR_TLS_CERT_ALTNAME_INVALID');
  if (code === 'ESOCKET' && /certificate/.test(message)) return printableReason(`TLS failed: ${message.split(/[;\n]/)[0]}`);
  return code === 'EPROTOCOL' ? 'the answer is not SMTP' : 'the connection to the mail server failed';
}
