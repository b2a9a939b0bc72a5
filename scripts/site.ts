/**
 * Builds the manual as a static site in `site/`, or in the folder given by `--to`. The site works from disk and from
 * any web server. A broken link or anchor fails the build.
 */
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '../api/core/errors.js';
import { packageRoot } from '../runtime/package-root.js';
import { buildSite } from './site/build.js';

const { values } = parseArgs({ options: { to: { type: 'string', default: 'site' } } });
// Eleventy resolves paths against the working directory.
process.chdir(packageRoot());
try {
  const { pages, sections } = await buildSite(values.to);
  console.log(`built ${pages} pages with ${sections} searchable sections: ${join(values.to, 'index.html')}`);
} catch (error) {
  console.error(`error: ${errorMessage(error)}`);
  console.error(`${relative('.', values.to)} is incomplete`);
  process.exitCode = 1;
}
