/** These functions are for actions whose failure is expected and needs no explanation, such as reading a file that may be missing. */

/** Returns the result of the action, or `fallback` if it throws. The rejection of a promise is not caught. */
export function tryOr<T, const F>(action: () => T, fallback: F): T | F {
  try {
    return action();
  } catch {
    return fallback;
  }
}

/** Whether the action ends without an error. */
export function succeeds(action: () => void): boolean {
  try {
    action();
    return true;
  } catch {
    return false;
  }
}
