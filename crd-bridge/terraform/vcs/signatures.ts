/** Authenticates webhook deliveries (T24.4). Pure. */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { VcsProvider } from '../../../api/terraform/schema/vcs.js';

/** Forgejo also sends the headers of Gitea. */
export const WEBHOOK_HEADERS: Record<VcsProvider, { event: string; signature: string }> = {
  github: { event: 'x-github-event', signature: 'x-hub-signature-256' },
  gitlab: { event: 'x-gitlab-event', signature: 'x-gitlab-token' },
  gitea: { event: 'x-gitea-event', signature: 'x-gitea-signature' },
};

/** Digests have equal lengths, so the comparison does not reveal the length of the secret. */
const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest();

/** GitHub and Gitea sign the body. GitLab sends the secret itself. */
export function isAuthentic(
  provider: VcsProvider,
  { headers, body }: { headers: IncomingHttpHeaders; body: string },
  secret: string,
): boolean {
  const given = headers[WEBHOOK_HEADERS[provider].signature];
  if (typeof given !== 'string' || secret === '') return false;
  const hmac = createHmac('sha256', secret).update(body).digest('hex');
  const expected = { github: `sha256=${hmac}`, gitea: hmac, gitlab: secret }[provider];
  return timingSafeEqual(digestOf(given), digestOf(expected));
}
