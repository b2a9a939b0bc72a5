/** Turns the error output of git into a message with git's own cause and, where it is known, the fix (T23.2). */
import { cutText, printable } from '../../../api/core/text.js';
import type { GitUrl } from '../../../api/terraform/source/git-url.js';

const MAX_CAUSE_LENGTH = 1500;
const SECRET = 'the Secret in configuration.git.credentialsSecretRef';

/** Lines that git and ssh add to every failure, or that only frame a warning. */
const FILLER = /^(@+$|Please make sure you have|and the repository exists|fatal: Could not read from remote)/;

/** Redirects are not followed, because their target has not passed the egress policy. */
export const REDIRECTED = /returned error: 30\d/;

/** The name under which `known_hosts` lists a host. */
export const knownHostName = ({ host, port }: GitUrl): string => (port === 22 ? host : `[${host}]:${port}`);

const describeKeyScan = ({ host, port }: GitUrl): string =>
  `"ssh-keyscan ${port === 22 ? '' : `-p ${port} `}${host}" prints the host's keys; compare them with the fingerprints that its operator publishes`;

/** Errors that a retry cannot fix. The first match counts. */
const PERMANENT_ERRORS: readonly [RegExp, ((url: GitUrl) => string)?][] = [
  [
    /HOST IDENTIFICATION HAS CHANGED/,
    (url) =>
      `if the host has a new key, replace the entry ${knownHostName(url)} in the key known_hosts of ${SECRET} (${describeKeyScan(url)})`,
  ],
  [
    /Host key verification failed/,
    (url) => `add ${knownHostName(url)} to the key known_hosts of ${SECRET} (${describeKeyScan(url)})`,
  ],
  [/Load key /, () => `put a private key without a passphrase into the key ssh-privatekey of ${SECRET}`],
  [/Permission denied \(/, () => `give the key in ${SECRET} read access to the repository`],
  [/ssh: (command )?not found/, () => "install an OpenSSH client in the worker's image"],
  [
    /Authentication failed|could not read (Username|Password)|returned error: 40[13]/,
    () => `put a username and password with read access to the repository into ${SECRET}`,
  ],
  [
    /certificate verification failed|SSL certificate problem/,
    () => "set the worker's GIT_SSL_CAINFO to a file with the host's CA",
  ],
  [REDIRECTED, () => 'redirects are not followed, so use the current URL of the repository'],
  [/couldn't find remote ref/, () => 'set configuration.git.ref to an existing branch, tag or commit'],
  [/not found|not our ref|does not appear to be a git repository/i],
];

/** @param stderr the output, with secrets already redacted */
export function explainGitError(url: GitUrl, stderr: string): { message: string; isPermanent: boolean } {
  const lines = stderr.split('\n').map(printable);
  const cause = lines.filter((line) => line !== '' && !FILLER.test(line)).join(' ');
  const known = PERMANENT_ERRORS.find(([pattern]) => pattern.test(stderr));
  const fix = known?.[1]?.(url);
  const shown = cutText(cause.replace(/\.$/, ''), MAX_CAUSE_LENGTH, '…');
  return { message: fix === undefined ? shown : `${shown}; ${fix}`, isPermanent: known !== undefined };
}
