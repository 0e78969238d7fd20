/** Previews and estimates begin with the selection of this overwatch. This says when clients get something else. */
import { firstThree } from '../problems/words.ts';
import { isUnread, type ServedZone } from './served-zone.ts';

/** `text` continues a sentence. Undefined: the provider has the wanted records, and takes changes. */
export function servedDoubt(served: ServedZone | undefined): { readonly text: string; readonly remedy: string } | undefined {
  if (served === undefined) return undefined;
  const { provider, failure, names } = served;
  const outdated = [...names].flatMap(([name, { addresses, differsSince, lags }]) => {
    const lag = lags.find(({ staleSince }) => staleSince !== undefined);
    if (differsSince !== undefined) return `${firstThree(addresses) || 'no address'} for ${name}`;
    return lag === undefined ? [] : `${firstThree(lag.addresses) || 'no address'} for ${name} at ${lag.nameserver}`;
  });
  const known = outdated.length === 0 ? [] : [`${provider} still has ${firstThree(outdated)}`];
  const parts = [
    ...(isUnread(served) ? [`the records at ${provider} are unknown`] : known),
    ...(failure === undefined ? [] : [`requests to ${provider} fail`]),
  ];
  if (parts.length === 0) return undefined;
  return { text: `this assumes the selection of this overwatch, but ${parts.join(', and ')}`, remedy: 'see "opengslb publishers list"' };
}
