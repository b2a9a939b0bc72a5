/** Size limits for a run's data, in bytes unless stated otherwise (T1.6). */

/** An archive in `configuration.archive`, and the number of its files and directories. */
export const MAX_DOWNLOAD_BYTES = 50 * 1024 ** 2;
export const MAX_DOWNLOAD_ENTRIES = 10_000;
/** The default and the maximum of the worker's `--iac-max-repository-mib`. */
export const DEFAULT_REPOSITORY_MIB = 1024;
export const MAX_REPOSITORY_MIB = 8192;
/** Bounds the memory of the list of a repository's files. */
export const MAX_REPOSITORY_FILES = 200_000;
/** A run's configuration, as stored: the largest repository, with tar headers and the files that Drover adds. */
export const MAX_ARCHIVE_BYTES = (MAX_REPOSITORY_MIB + 1024) * 1024 ** 2;
export const MAX_ARCHIVE_ENTRIES = MAX_REPOSITORY_FILES + 100;
export const MAX_STATE_BYTES = 256 * 1024 ** 2;
/** Applies separately to the plan file, the plan's JSON and what the plan adds to its working directory. */
export const MAX_PLAN_BYTES = 256 * 1024 ** 2;
/** The files in a plan's working directory, before compression and without providers. */
export const MAX_PLAN_DIRECTORY_BYTES = MAX_ARCHIVE_BYTES + 2 * 1024 ** 3;
export const MAX_PLAN_DIRECTORY_ENTRIES = 2 * MAX_ARCHIVE_ENTRIES;
/** The outputs that a run reads from another workspace. */
export const MAX_OUTPUTS_BYTES = 4 * 1024 ** 2;
/** A provider lock file. */
export const MAX_LOCK_FILE_BYTES = 1024 ** 2;
/** A run's variables, including their values. */
export const MAX_VARIABLES_BYTES = 8 * 1024 ** 2;
/** A stored log. A longer log keeps its beginning and its end, half of the limit each. */
export const MAX_LOG_BYTES = 64 * 1024 ** 2;
/** A longer log line is truncated and marked as such. */
export const MAX_LOG_LINE_BYTES = 8 * 1024 ** 2;
/** The text in one `sync` request. */
export const MAX_SYNC_BYTES = 1024 ** 2;
/** The number of resource rows in one `sync` request, and in a status. */
export const MAX_RESOURCE_ROWS = 200;
/** The number of errors and warnings in a result. The first ones are kept. */
export const MAX_DIAGNOSTICS = 20;
export const MAX_RESULT_BYTES = 1024 ** 2;
/** The number of plan attempts when runners are lost: the first plus two retries (T7.4). */
export const MAX_PLANS = 3;
/** The number of git submodules in a configuration, including nested ones. */
export const MAX_SUBMODULES = 100;

/** A configuration with more input variables has no list of them in status. */
export const MAX_DECLARED_VARIABLES = 1000;
