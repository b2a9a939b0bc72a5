/** Matches names of parameters, headers and similar fields that suggest a secret. */
export const SECRET_NAME =
  /pass(word|wd|phrase)?$|passw|secret|token|credential|api-?_?key|private-?_?key|authorization|cookie/i;

/** Matches the names whose values are not shown. It is wider, because a false match here rejects nothing. */
export const REDACTED_NAME = new RegExp(
  `${SECRET_NAME.source}|(access|account|ssh|signing|encryption|master|client|license|shared|auth|tls)[-_.]?key|pwd$|jwt$|connection[-_]?string`,
  'i',
);

/** Only the end of a name counts, so that `secretName` and `tokenUrl` are no reason to refuse a plan. */
export const namesASecret = (name: string): boolean =>
  /(passw(or)?d|passphrase|secret|token|jwt|credentials?|(api|private|secret|access)[-_]?key|database[-_]?ur[il]|dsn|connection[-_]?string)$/i.test(
    name,
  );
