/** The bridge's settings for the webhooks of git hosts. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues } from '../../../runtime/options/option.js';
import { host, path, port } from '../../../runtime/options/types.js';

export const VCS_WEBHOOKS = group('Webhooks of git hosts', {
  'vcs-webhook-port': optional(port, {
    description: 'port at which workspaces receive the webhooks of GitHub, GitLab and Gitea',
    otherwise: 'no webhooks',
    see: 'terraform/version-control.md',
  }),
  'vcs-webhook-host': setting(host, '127.0.0.1', {
    description: 'bind address of that endpoint; use :: in a pod',
  }),
  'vcs-webhook-cert': optional(path, {
    description: 'serving certificate file of that endpoint',
    otherwise: 'plain HTTP, for use behind an Ingress that terminates TLS',
  }),
  'vcs-webhook-key': optional(path, { description: 'private key file for --vcs-webhook-cert' }),
});

/** Returns the conflicts among these settings. */
export const checkVcsWebhookOptions = (values: OptionValues<typeof VCS_WEBHOOKS>): string[] =>
  (values['vcs-webhook-cert'] === undefined) === (values['vcs-webhook-key'] === undefined)
    ? []
    : ['--vcs-webhook-cert and --vcs-webhook-key must be set together'];
