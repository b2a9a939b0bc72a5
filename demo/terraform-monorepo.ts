/** The repositories of a team that has used Terraform without Drover, on a git server with a password. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { promisify } from 'node:util';
import type { DataPaths } from '../local/data/paths.js';
import { createGitRepository, startGitHttpsServer, type LocalRepository } from './git-server.js';

export interface Monorepo {
  url: string;
  login: { username: string; password: string };
  repository: LocalRepository;
  /** Applies the production settings with the engine alone, and returns a file with the backend's state. */
  applyWithoutDrover(engine: string): Promise<string>;
  close(): Promise<void>;
}

export const PRODUCTION_VARIABLES = 'network/envs/prod.tfvars';

export const renderVariables = (environment: string, allowedFrom: string): string =>
  `environment  = "${environment}"\nzones        = ["a", "b"]\nallowed_from = "${allowedFrom}"\n`;

const LABELS_MODULE = `variable "environment" {}

output "tags" {
  value = { team = "network", environment = var.environment }
}
`;

const FIREWALL_MODULE = `variable "allowed_from" {}

resource "terraform_data" "ssh" {
  input = { port = 22, from = var.allowed_from }
}
`;

const renderRootModule = (origin: string, statePath: string): string => `terraform {
  required_version = ">= 1.4"

  backend "local" {
    path = ${JSON.stringify(statePath)}
  }
}

variable "environment" {}
variable "allowed_from" {}
variable "zones" { type = set(string) }

module "labels" {
  source      = "../vendor/labels"
  environment = var.environment
}

module "firewall" {
  source       = "git::${origin}/platform/firewall.git?ref=main"
  allowed_from = var.allowed_from
}

resource "terraform_data" "subnet" {
  for_each = var.zones
  input    = { zone = each.key, tags = module.labels.tags }
}

output "subnets" {
  value = [for subnet in terraform_data.subnet : subnet.id]
}
`;

const gitRootOf = ({ root }: DataPaths): string => join(root, 'git');

/** Makes the components that `drover up` starts next trust the git server. */
export function trustGitServer(paths: DataPaths): Promise<void> {
  process.env.GIT_SSL_CAINFO = join(gitRootOf(paths), 'ca.pem');
  return Promise.resolve();
}

export async function serveMonorepo(paths: DataPaths): Promise<Monorepo> {
  const root = gitRootOf(paths);
  const login = { username: 'drover', password: randomUUID() };
  const repository = await createGitRepository(root, 'team/live');
  await (await createGitRepository(root, 'team/labels')).commit({ 'main.tf': LABELS_MODULE });
  await (await createGitRepository(root, 'platform/firewall')).commit({ 'main.tf': FIREWALL_MODULE });
  await repository.git('-c', 'protocol.file.allow=always', 'submodule', 'add', '../labels', 'vendor/labels');
  const server = await startGitHttpsServer({ root, hosts: ['127.0.0.1'], login });
  // After --keep, workspaces that the user adds still reach other git hosts.
  await appendFile(server.caFile, `\n${rootCertificates.join('\n')}\n`);
  const origin = server.origin('127.0.0.1');
  const files = {
    '.gitignore': '.terraform*\n',
    'network/main.tf': renderRootModule(origin, join(root, 'backend.tfstate')),
    [PRODUCTION_VARIABLES]: renderVariables('prod', '10.0.0.0/8'),
    'network/envs/staging.tfvars': renderVariables('staging', '0.0.0.0/0'),
  };
  await repository.commit(files, 'Add the network');
  const env = {
    PATH: process.env.PATH,
    HOME: root,
    CHECKPOINT_DISABLE: '1',
    GIT_SSL_CAINFO: server.caFile,
    GIT_CONFIG_COUNT: '1',
    GIT_CONFIG_KEY_0: `http.${origin}.extraHeader`,
    GIT_CONFIG_VALUE_0: `Authorization: Basic ${btoa(`${login.username}:${login.password}`)}`,
  };
  return {
    url: `${origin}/team/live`,
    login,
    repository,
    async applyWithoutDrover(engine) {
      const run = (...args: string[]): Promise<{ stdout: string }> =>
        promisify(execFile)(engine, args, { cwd: join(repository.tree, 'network'), env });
      await run('init', '-input=false');
      await run('apply', '-input=false', '-auto-approve', '-var-file=envs/prod.tfvars');
      const file = join(paths.root, 'prod.tfstate');
      await writeFile(file, (await run('state', 'pull')).stdout, { mode: 0o600 });
      return file;
    },
    close: server.close,
  };
}
