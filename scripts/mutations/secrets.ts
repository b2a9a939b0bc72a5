/** One mutation for each protection of a secret. */
import type { Mutation } from './mutation.js';

/** Only the search counts, so a mutation that merely breaks a run survives. */
const SEARCH = {
  kind: 'servers',
  files: ['test/security/planted-secrets.test.ts'],
  titled: 'do not leak',
} as const;

type Edit = [file: string, from: string, to: string];

const leak = (name: string, breaks: string, ...edits: Edit[]): Mutation => ({
  name: `leak-${name}`,
  breaks,
  edits: edits.map(([file, from, to]) => ({ file, from, to })),
  guards: [SEARCH],
});

const HIDE_RESPONSE = 'activities/plan/secrets/hide-response.ts';

export const SECRET_MUTATIONS: readonly Mutation[] = [
  leak('header', 'an echoed header from a Secret is not redacted', [
    'activities/plan/actions/http/http-request.ts',
    'secrets.add(value);',
    "secrets.add('');",
  ]),
  leak('declared', "an action's secrets and secret outputs are not redacted", [
    'activities/plan/secrets/action-secrets.ts',
    'collect(collector, read.text);',
    '',
  ]),
  leak('base64', 'a secret is not recognized in base64', [
    'api/core/redact.ts',
    'const base64 = listBase64Encodings(Buffer.from(value));',
    'const base64 = listBase64Encodings(Buffer.from(value)).slice(0, 0);',
  ]),
  leak('webhook', "a webhook's URL is not redacted", [
    'activities/plan/actions/notify/notify.ts',
    'listWebhookSecrets(url)) secrets.add(part);',
    'listWebhookSecrets(url)) secrets.add(part.slice(0, 0));',
  ]),
  leak('body', 'the body of a success is stored', [
    HIDE_RESPONSE,
    '? { httpResponse: { statusCode } }',
    '? { httpResponse: response }',
  ]),
  leak('quote', 'a message quotes the body of a success', [
    'activities/plan/actions/http/http-response.ts',
    'successAnswer: hidesSuccess === true ?',
    'successAnswer: hidesSuccess === false ?',
  ]),
  leak('passed', 'what a later step reads of a response travels in plain text', [
    HIDE_RESPONSE,
    '([path]): Part => [path, toHiddenValue(saved.id)]',
    '([path, value]): Part => [path, value ?? toHiddenValue(saved.id)]',
  ]),
  leak('passed-echo', 'an error may quote an earlier response', [
    'activities/plan/secrets/reveal-responses.ts',
    'collector.add(text);',
    "collector.add('');",
  ]),
  leak('error-field', "a failure's fields with telling names are not redacted", [
    'activities/plan/secrets/failure-text.ts',
    'redactSecretFields(text, REDACTED_NAME)',
    "text || redactSecretFields('', REDACTED_NAME)",
  ]),
  leak('stream', "the passwords in a command's output and a Job's log are not redacted", [
    'activities/plan/pods/failure-streams.ts',
    'redactFailureText(hideSecretText(',
    "redactFailureText(hideSecretText('')) + String(String(",
  ]),
  leak('command', "a command's output may quote its secrets", [
    'activities/plan/actions/exec/command.ts',
    'redactStreams(pod, end, prepared.redactParts)',
    'redactStreams(pod, end, String)',
  ]),
  leak('script', "a script's log may quote its secrets", [
    'activities/plan/actions/job/script-secrets.ts',
    'A_POD, attempt, secrets);',
    'A_POD, attempt, createSecretRedactor());',
  ]),
  leak('termination', 'a termination message is quoted as it is', [
    'activities/plan/actions/job/job-output.ts',
    'delete end?.message;',
    'void end;',
  ]),
  leak('event', "an Event quotes a Job's log", [
    'api/core/quoted-output.ts',
    "'; its output is in the status'",
    "'$&'",
  ]),
  leak('live-value', 'a message quotes the data of a Secret', [
    'api/plan/quote-live-value.ts',
    "if (kind === 'Secret')",
    "if (kind === 'none')",
  ]),
  leak('host', "a run's parameter chooses the host of a Secret", [
    'api/plan/hosts/given-hosts.ts',
    'if (!hasGivenValues(use)) return [];',
    'if (hasGivenValues(use)) return [];',
  ]),
  leak('history', 'a definition with a secret enters the history', [
    'api/plan/snapshot/secrecy.ts',
    'isChangedBy(redactDefinition, block)',
    'isChangedBy(redactDefinition, 0)',
  ]),
  leak('runbook', 'the runbook shows a definition as it is', [
    'api/plan/view/action-words.ts',
    'stringify(redactDefinition(block),',
    'stringify(block ?? redactDefinition(block),',
  ]),
  leak('preview', 'a rendered preview shows an object as it is', [
    'client/cli/plan/preflight.ts',
    'object: redactDefinition(object, redact),',
    'object: object ?? redactDefinition(object, redact),',
  ]),
  leak('approval', 'an approval shows the password in its message', [
    'activities/plan/attempt/decide.ts',
    'message: hideSecretText(',
    "message: hideSecretText('') + String(",
  ]),
  leak('approval-output', "an approval shows a response's token", [
    'activities/plan/attempt/decide.ts',
    'values: hideSecretValues(view.values)',
    'values: view.values',
  ]),
  leak('parameter', 'a view shows a parameter whose name suggests a secret', [
    'api/plan/view/secret-text.ts',
    'if (REDACTED_NAME.test(name)) return REDACTED;',
    "if (name === '') return REDACTED;",
  ]),
  leak('backup', 'a backup without Secrets has the prior state', [
    'client/cli/plan/backup/collect.ts',
    'if (!options.withSecrets) return;',
    '',
  ]),
  leak('plain-backup', 'a backup with Secrets needs neither a recipient nor consent', [
    'client/cli/plan/backup/encryption.ts',
    'if (isRisky && accept.length === 0)',
    'if (isRisky && accept.length < 0)',
  ]),
  leak('tf-log', "the engine's log is not redacted", [
    'components/terraform/runner/inputs.ts',
    'collectMaskedTexts(variables)) context',
    'collectMaskedTexts([])) context',
  ]),
  leak('tf-plan', 'the text of a plan is not masked', [
    'components/terraform/server/review/secrets.ts',
    'mask.addSecret(text);',
    'void text;',
  ]),
  leak('tf-output', 'an output that contains a secret is published', [
    'api/terraform/state/outputs.ts',
    'containsAnyOf(collectSecretValues(variables))',
    'containsAnyOf(collectSecretValues(variables.slice(0, 0)))',
  ]),
  leak('tf-sensitive', 'a sensitive output is published', [
    'api/terraform/state/outputs.ts',
    'if (isSensitive) return { name, withheld',
    "if (isSensitive && name === '') return { name, withheld",
  ]),
  leak('tf-var-file', 'a sensitive value from a var-file is not masked', [
    'activities/terraform/fetch/var-files.ts',
    "toMaskedEntries('file', values)",
    "toMaskedEntries('file', [])",
  ]),
  {
    name: 'leak-former-state',
    breaks: "a later owner of a workspace's name reads its former states",
    edits: [
      {
        file: 'components/terraform/server/auth/users.ts',
        from: 'successor === undefined || successor === workspace',
        to: "successor === undefined || successor !== ''",
      },
    ],
    guards: [{ kind: 'tests', files: ['components/terraform/server/auth/users.test.ts'] }],
  },
];
