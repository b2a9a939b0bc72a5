import { readdirSync, readFileSync } from 'node:fs';

const FOLDER = 'test/round-trip/generated-by-0.4.0';

/** What `init` of release 0.4.0 wrote for the namespace shop, by file name. The suffix keeps formatters from changing the digests. */
export const readGeneratedFiles = (): Map<string, string> =>
  new Map(
    readdirSync(FOLDER).map((name) => [
      name.replace(/\.txt$/, ''),
      readFileSync(`${FOLDER}/${name}`, 'utf8'),
    ]),
  );
