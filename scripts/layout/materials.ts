/** Generates software bills of materials (SBOMs) in CycloneDX format. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { InstalledPackage } from './packages.js';
import { shippedPackages } from './shipped.js';

interface Sbom {
  components: { 'bom-ref': string; name: string; version: string; properties?: { name: string }[] }[];
  dependencies: { ref: string; dependsOn?: string[] }[];
  metadata: { component?: { 'bom-ref': string } };
}

/**
 * Generates an SBOM from npm's package data. Image scanners need it, because bundled packages have no directory that
 * they could find.
 *
 * @param packages - the shipped packages, or `all` for those of every component and library
 */
export async function generateSbom(
  root: string,
  packages: readonly InstalledPackage[] | 'all',
): Promise<string> {
  const { stdout } = await promisify(execFile)('npm', ['sbom', '--sbom-format', 'cyclonedx'], {
    cwd: root,
    maxBuffer: 64 * 1024 * 1024,
  });
  const sbom = JSON.parse(stdout) as Sbom;
  const shipped = packages === 'all' ? shippedPackages(root).all : packages;
  const kept = new Set(shipped.map(({ name, version }) => `${name}@${version}`));
  // A package that is installed under an npm alias matches by either name.
  const components = sbom.components
    .filter(({ 'bom-ref': ref, name, version }) => [ref, `${name}@${version}`].some((id) => kept.has(id)))
    // npm marks the bundled packages as optional and for development, which scanners would skip.
    .map(({ properties, ...component }) => ({
      ...component,
      scope: 'required',
      properties: properties?.filter(({ name }) => name !== 'cdx:npm:package:development'),
    }));
  const refs = new Set([
    ...components.map((one) => one['bom-ref']),
    ...(sbom.metadata.component === undefined ? [] : [sbom.metadata.component['bom-ref']]),
  ]);
  const dependencies = sbom.dependencies
    .filter(({ ref }) => refs.has(ref))
    .map(({ ref, dependsOn = [] }) => ({ ref, dependsOn: dependsOn.filter((other) => refs.has(other)) }));
  // npm names the root component after its directory.
  const component = sbom.metadata.component && { ...sbom.metadata.component, name: 'drover' };
  const metadata = { ...sbom.metadata, ...(component !== undefined && { component }) };
  return `${JSON.stringify({ ...sbom, metadata, components, dependencies }, null, 2)}\n`;
}
