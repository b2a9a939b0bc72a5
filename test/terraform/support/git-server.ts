/** Serves a git repository over HTTPS, and records the requests. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  createGitRepository,
  startGitHttpsServer,
  type GitHttpsServer,
  type LocalRepository,
} from '../../../demo/git-server.js';

/** A host name that does not resolve anywhere. */
export const GIT_HOST = 'git.example.test';

/** A server with one repository. It also serves other repositories that are created in its folder. */
export interface GitServer extends GitHttpsServer, Pick<LocalRepository, 'git'> {
  url: string;
  /** Commits the files and tags the commit with `names`. @returns the commit ID */
  commit: (files: Record<string, string>, names?: string[]) => Promise<string>;
  /** Handles a request in place of the repository if it returns true. */
  intercept: ((request: IncomingMessage, response: ServerResponse) => boolean) | undefined;
  requests: { url: string; authorization: string | undefined }[];
}

/** @param sibling another server, whose CA this one shares */
export async function startGitServer(folder: string, sibling?: GitServer): Promise<GitServer> {
  const { git, commit } = await createGitRepository(folder, 'tree');
  const https = await startGitHttpsServer({
    root: folder,
    hosts: [GIT_HOST, 'localhost', '127.0.0.1'],
    ca: sibling?.ca,
    intercept(request, response) {
      server.requests.push({ url: request.url ?? '', authorization: request.headers.authorization });
      return server.intercept?.(request, response) === true;
    },
  });
  const server: GitServer = {
    ...https,
    url: `${https.origin(GIT_HOST)}/tree/.git`,
    git,
    intercept: undefined,
    requests: [],
    async commit(files, names = []) {
      const id = await commit(files);
      for (const name of names) await git('tag', name);
      return id;
    },
  };
  return server;
}
