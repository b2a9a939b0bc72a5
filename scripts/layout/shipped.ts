/** Which packages reach users. Most are bundled, so package.json lists them as development dependencies. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM_PACKAGES, type ProgramPackages } from '../bundle/programs.js';
import { type InstalledPackage, resolveWithDependencies } from './packages.js';

/**
 * Returns the packages that the given bundles of a built tree use.
 *
 * @param bundles the names of components and libraries; defaults to all of them
 * @returns `beside`, the packages that the bundles load from `node_modules`, and `all`, which adds the bundled ones
 */
export function shippedPackages(
  root: string,
  bundles?: readonly string[],
): { beside: InstalledPackage[]; all: InstalledPackage[] } {
  const known = JSON.parse(readFileSync(join(root, 'dist', PROGRAM_PACKAGES), 'utf8')) as Record<
    string,
    ProgramPackages
  >;
  const used = (bundles ?? Object.keys(known)).flatMap((name) => known[name] ?? []);
  const beside = resolveWithDependencies(root, [...new Set(used.flatMap(({ outside }) => outside))]);
  const all = [...beside, ...used.flatMap(({ inside }) => inside)];
  return { beside, all: [...new Map(all.map((one) => [`${one.name}@${one.version}`, one])).values()] };
}
