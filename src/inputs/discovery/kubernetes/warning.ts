/** What the owner of an object is told by a Kubernetes event. */
import { truncateTextToBytes, truncateWithEllipsis } from '../../../platform/truncate-text.ts';
import type { ObjectReference } from './objects.ts';

export type WarningReason =
  | 'InvalidLabel'
  | 'InvalidAnnotation'
  | 'UnknownAnnotation'
  | 'IgnoredAnnotation'
  | 'UnreadableObject'
  | 'NoHost'
  | 'InvalidHost'
  | 'NotLoadBalancer'
  | 'NoTCPPort'
  | 'NotAccepted'
  | 'NoListener'
  | 'OnlyCanary'
  | 'NoAddress'
  | 'IgnoredAddress'
  | 'HostNotAssigned'
  | 'HostConflict'
  | 'TooManyNames'
  | 'Draining'
  | 'NotServed';

export interface ObjectWarning {
  readonly object: ObjectReference;
  readonly reason: WarningReason;
  /** The host, annotation or Gateway. With the object and the reason, it identifies the warning while its text changes. */
  readonly subject: string;
  /** Both without a full stop. */
  readonly text: string;
  readonly remedy: string;
}

/** Adds a warning about the object that is being read. */
export type AddWarning = (reason: WarningReason, subject: string, text: string, remedy: string) => void;

/** Replaces the warnings of a topic. */
export type SetWarnings = (topic: string, warnings: readonly ObjectWarning[]) => void;

/** A user's value in a message. */
export const quotedValue = (value: string): string => JSON.stringify(truncateWithEllipsis(value, 100));

/** Any text as events and messages to overwatches allow it. */
export function printableLine(text: string, bytesMax: number): string {
  return truncateTextToBytes(text.replace(/[\p{Cc}\p{Cs}]+/gu, ' '), bytesMax);
}
