/** The name of the copy that stands for a deleted run (S5.68). Workflow code imports this file. */

const SUFFIX = /\.deleted-[0-9a-f]{8}$/;

/** The name under which a run was started. Its Secrets, Jobs and nested runs are named after it. */
export const originalNameOf = (name: string): string => name.replace(SUFFIX, '');

export const nameCopyOf = ({ name, uid = '' }: { name: string; uid?: string | undefined }): string =>
  `${originalNameOf(name)}.deleted-${uid.slice(0, 8)}`;
