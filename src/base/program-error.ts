/**
 * The form of every error that the program expects: a message, a remedy, perhaps a cause, and a stable code where programs match on it.
 * Any folder may import this file. The log output shows the class of an error as `err.type`, so a subclass that a node logs keeps its name.
 */

/** What is wrong and what to do, where it is returned and not thrown. */
export interface Complaint {
  readonly message: string;
  readonly remedy: string;
}

/** `Remedy` is `undefined` where the code that catches the error knows better what to do. */
export class ProgramError<Remedy extends string | undefined = string> extends Error {
  readonly remedy: Remedy;
  constructor(message: string, remedy: Remedy, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = new.target.name;
    this.remedy = remedy;
  }
}

/** Codes are added, never renamed. docs/errors.md lists them. */
export class CodedError<Code extends string, Remedy extends string | undefined = string> extends ProgramError<Remedy> {
  readonly code: Code;
  constructor(code: Code, message: string, remedy: Remedy, cause?: unknown) {
    super(message, remedy, cause);
    this.code = code;
  }
}

/** Message and remedy of anything that was thrown. It does not test the class, which an error of another thread has lost. */
export function describeError(error: unknown): { readonly message: string; readonly remedy: string | undefined } {
  const { message = String(error), remedy }: Partial<ProgramError> = Object(error);
  return { message, remedy };
}
