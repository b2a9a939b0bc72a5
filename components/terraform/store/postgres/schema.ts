/** The schema migrations, in order. Never change a released migration; add a new one instead. */
export const MIGRATIONS: readonly string[] = [
  `
  CREATE TABLE workspaces (uid text COLLATE "C" PRIMARY KEY);
  CREATE TABLE records (
    workspace text COLLATE "C" NOT NULL REFERENCES workspaces (uid),
    key text COLLATE "C" NOT NULL,
    value bytea NOT NULL,
    PRIMARY KEY (workspace, key)
  );
  CREATE TABLE runs (run text COLLATE "C" PRIMARY KEY, workspace text COLLATE "C" NOT NULL);
  CREATE TABLE blobs (
    id uuid PRIMARY KEY,
    workspace text COLLATE "C" NOT NULL,
    -- Absent while it is being written.
    name text COLLATE "C",
    begun_at timestamptz NOT NULL DEFAULT now(),
    UNIQUE (workspace, name)
  );
  CREATE TABLE chunks (
    blob uuid NOT NULL REFERENCES blobs (id) ON DELETE CASCADE,
    n integer NOT NULL,
    bytes bytea NOT NULL,
    PRIMARY KEY (blob, n)
  );
  `,
];

/** The advisory lock for migrations. Every server migrates at startup, and the lock lets only one do the work. */
export const MIGRATION_LOCK = 7_264_115_201;
