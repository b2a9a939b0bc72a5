/** Lets `init` download modules from the host of the workspace's repository (T23.3). */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findRepositoryAccess, type GitCredentials } from '../../../api/terraform/source/git-credentials.js';
import { parseGitUrl, webOrigin, type GitUrl } from '../../../api/terraform/source/git-url.js';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import { createPrivateFolder } from '../../../runtime/terraform/durable-files.js';
import type { OperationContext, ReadyEngine } from './context.js';
import {
  toGitConfigEnvironment,
  writeHttpsLogin,
  writeSshCommand,
  type GitSetting,
} from '../../../shared/terraform/operation/git-access.js';

/** A workspace that sets one of these has its own way to reach SSH hosts. */
const OWN_SSH_VARIABLES = ['GIT_SSH', 'GIT_SSH_COMMAND', 'SSH_AUTH_SOCK'];

/**
 * Runs `install` with an engine whose git has the repository's credentials. Their files are outside the working
 * directory, which is stored with the plan, and are removed before any provider runs.
 */
export async function withModuleCredentials(
  context: OperationContext,
  { engine, variables }: { engine: ReadyEngine; variables: readonly Variable[] },
  install: (context: OperationContext, engine: ReadyEngine) => Promise<void>,
): Promise<void> {
  const access = findRepositoryAccess(variables);
  const url = parseGitUrl(access?.url ?? '');
  // Depending on its TLS library, git ignores SSL_CERT_FILE.
  const certificates = context.env.GIT_SSL_CAINFO ?? context.env.SSL_CERT_FILE;
  const env = { ...(certificates !== undefined && { GIT_SSL_CAINFO: certificates }), ...engine.env };
  if (access === undefined || url === undefined) return install(context, { ...engine, env });
  const folder = join(context.paths.root, 'git-credentials');
  await createPrivateFolder(folder);
  try {
    const added = await buildGitEnvironment(folder, url, access.credentials, env);
    await install(context, { ...engine, env: { ...env, ...added } });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function buildGitEnvironment(
  folder: string,
  url: GitUrl,
  { https, ssh }: GitCredentials,
  env: Readonly<Record<string, string>>,
): Promise<Record<string, string>> {
  const origin = webOrigin(url);
  const hasOwnSsh = OWN_SSH_VARIABLES.some((name) => name in env);
  const settings = https === undefined ? [] : await writeHttpsLogin(folder, origin, https);
  // Without a key, a module with an SSH source on this host is reached over HTTPS, like a submodule.
  if (ssh === undefined && !hasOwnSsh)
    for (const prefix of [`ssh://git@${url.host}/`, `git@${url.host}:`])
      settings.push([`url.${origin}/.insteadOf`, prefix] satisfies GitSetting);
  return {
    GIT_TERMINAL_PROMPT: '0',
    ...toGitConfigEnvironment(settings, env),
    ...(ssh !== undefined && !hasOwnSsh && { GIT_SSH_COMMAND: await writeSshCommand(folder, url.host, ssh) }),
  };
}
