/** Size limits for a run's data, in bytes unless stated otherwise (T1.6). */

/** A configuration archive, as stored. */
export const MAX_ARCHIVE_BYTES = 50 * 1024 ** 2;
/** The number of files and directories in an archive. */
export const MAX_ARCHIVE_ENTRIES = 10_000;
export const MAX_STATE_BYTES = 256 * 1024 ** 2;
/** Applies separately to the plan file, the plan's JSON and the plan's compressed working directory. */
export const MAX_PLAN_BYTES = 256 * 1024 ** 2;
/** The files in a plan's working directory, before compression and without providers. */
export const MAX_PLAN_DIRECTORY_BYTES = 2 * 1024 ** 3;
export const MAX_PLAN_DIRECTORY_ENTRIES = 200_000;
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
