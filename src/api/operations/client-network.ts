/** The clients whose answer is asked for. It needs the projections, so the operations of the command line leave it to their routes. */

import { networkOfClient } from '../../base/values/addresses.ts';
import { parsedText } from '../../base/values/parsed-text.ts';

/** An address or a network; the canonical text is always a network. */
export const clientNetwork = parsedText(
  networkOfClient,
  () => 'expected an address or a network of clients, such as 192.0.2.7 or 2001:db8::/56',
);
