/** Matches names of parameters, headers and similar fields that suggest a secret. */
export const SECRET_NAME =
  /pass(word|wd|phrase)?$|passw|secret|token|credential|api-?_?key|private-?_?key|authorization|cookie/i;
