/** The result of one `doctor` check. */
export interface DoctorFinding {
  subject: string;
  /**
   * `warning` means that Drover works, but more slowly or only in part. `problem` means that it fails. `not-checked`
   * means that there is no evidence either way.
   */
  level: 'ok' | 'warning' | 'problem' | 'not-checked';
  message: string;
  /** The fix. Present unless the level is `ok`. */
  advice?: string;
}
