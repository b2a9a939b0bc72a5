import { redactSecretFields, redactUrlPasswords } from '../../../api/core/redact.js';
import { REDACTED_NAME } from '../../../api/plan/template/secret-names.js';

/** What a failed request, command or Job returns explains the failure, so it is shown without what looks like a secret. */
export const redactFailureText = (text: string): string =>
  redactUrlPasswords(redactSecretFields(text, REDACTED_NAME));
