/**
 * npm's `prepare` script. npm runs it after `npm ci` in a checkout, before `npm pack`, and in its temporary clone when it
 * installs from a git URL. An unpacked tarball has no sources and needs no preparation.
 */
import { existsSync } from 'node:fs';
import { requireSupportedNode } from './node-version.js';

requireSupportedNode();
if (existsSync(new URL('../tsconfig.build.json', import.meta.url))) void import('../scripts/prepare.js');
