/** Opens a source, and follows its changes and the address of the page. */

import type { ComponentChildren } from 'preact';
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { describeError } from '../base/program-error.ts';
import { tryOr } from '../base/try-or.ts';
import { type Dashboard, DashboardContext } from './parts/dashboard-context.ts';
import { Failure } from './parts/elements.tsx';
import { usePeriod } from './parts/loaded.ts';
import { type PageAddress, pageAddressText, parseAddress } from './parts/page-address.ts';
import { setUtc, zoneText } from './parts/time-text.ts';
import { type HistorySource, RequestError } from './sources/history-source.ts';
import { openNode } from './sources/node-source.ts';
import { Entrance } from './views/entrance.tsx';
import { Frame } from './views/frame.tsx';
import { OpenFile } from './views/open-file.tsx';
import { restorePage, tokenKey } from './views/sign-in-again.tsx';

const utcKey = 'opengslb-utc';
/** Element of a report that contains its bundle, in Base64. */
const bundleType = 'application/x-opengslb-bundle';
/** From the note of a change, which the node delays by 100 ms, to the requests for it. */
const refreshMs = 150;
/** The same while changes go on, as when a region fails: after so many refreshes within this time. */
const busy = { refreshes: 4, withinMs: 6_000, refreshMs: 1_000 };
/** Without changes: times of checks and heartbeats go on. */
const idleRefreshMs = 10_000;
/** The browser limits how often the address may change. */
const addressMs = 300;

export function App() {
  const [source, setSource] = useState<HistorySource>();
  const [error, setError] = useState<RequestError>();
  const [isOpening, setOpening] = useState(true);
  const [openings, setOpenings] = useState(0);

  const open = useCallback(async (opening: Promise<HistorySource>) => {
    setOpening(true);
    const outcome = await opening.then(
      (opened) => ({ opened, problem: undefined }),
      (cause: Error) => ({ opened: undefined, problem: requestErrorOf(cause) }),
    );
    setSource(outcome.opened);
    setError(outcome.problem);
    setOpening(false);
  }, []);
  const openFile = useCallback((file: File) => void open(openRecorded(file, file.name)), [open]);
  /** The page keeps its source until the file has opened. Its moment belongs to that source. */
  async function replaceSource(file: File): Promise<void> {
    const opened = await openRecorded(file, file.name);
    history.replaceState(null, '', pageAddressText({ ...parseAddress(location.hash, opened.now()), at: undefined }));
    setSource(opened);
    setOpenings((count) => count + 1);
  }
  const openServer = useCallback((token = sessionStorage.getItem(tokenKey) ?? undefined) => void open(signIn(token)), [open]);

  useEffect(() => {
    const embedded = document.querySelector(`script[type="${bundleType}"]`);
    if (embedded !== null) void open(openRecorded(embeddedFile(embedded), 'this report'));
    else if (location.protocol === 'file:') setOpening(false);
    else openServer();
  }, [open, openServer]);

  if (isOpening) return <p class="loading entrance">Opening</p>;
  if (source === undefined) return <Entrance error={error} onNode={openServer} onFile={openFile} />;
  const close = () => {
    if (source.live !== undefined) sessionStorage.removeItem(tokenKey);
    openServer();
  };
  return <Opened key={openings} source={source} onFile={replaceSource} onClose={close} />;
}

async function signIn(token: string | undefined): Promise<HistorySource> {
  restorePage();
  const source = await openNode(token);
  if (token !== undefined) sessionStorage.setItem(tokenKey, token);
  return source;
}

/** The projections are loaded only when they are needed: they are larger than the rest of the page. */
async function openRecorded(file: Blob, name: string): Promise<HistorySource> {
  const { openRecording } = await import('./sources/recorded-source.ts');
  return openRecording(file, name).catch(({ message }: Error) => {
    throw new RequestError(
      'unreadable',
      `Cannot open the recording: ${message}`,
      'Choose a complete file of "opengslb bundle" or "opengslb log export".',
    );
  });
}

function embeddedFile({ textContent }: Element): Blob {
  return new Blob([Uint8Array.from(atob((textContent ?? '').trim()), (character) => character.charCodeAt(0))]);
}

function requestErrorOf(cause: Error): RequestError {
  const { remedy = 'open another file, or reload the page' } = describeError(cause);
  return cause instanceof RequestError ? cause : new RequestError('unreadable', cause.message, remedy);
}

interface OpenedProps {
  readonly source: HistorySource;
  readonly onFile: (file: File) => Promise<void>;
  readonly onClose: () => void;
}

function Opened({ source, onFile, onClose }: OpenedProps) {
  const [address, open] = useAddress(source);
  const [isUtc, chooseUtc] = useUtc();
  const { revision, refresh, isConnected } = useRevision(source);
  const { value: period, error } = usePeriod(source, revision);
  const [notice, setNotice] = useState<ComponentChildren>();
  useEffect(() => () => source.live?.close(), [source]);
  useEffect(() => setNotice(undefined), [address]);
  function openFile(file: File): void {
    setNotice(<p class="loading">Opening {file.name}</p>);
    onFile(file).catch((cause: Error) => setNotice(<Failure error={requestErrorOf(cause)} />));
  }
  if (period === undefined) return error === undefined ? <p class="loading entrance">Opening</p> : <Failure error={error} />;
  const dashboard: Dashboard = { source, address, revision, refresh, period, open };
  const { live } = source;
  const isServed = location.protocol !== 'file:';
  return (
    <DashboardContext.Provider value={dashboard}>
      <Frame isConnected={isConnected} notice={notice}>
        <button type="button" title={isUtc ? 'Show local times' : 'Show times in UTC'} onClick={() => chooseUtc(!isUtc)}>
          {zoneText(source.now())}
        </button>
        {live === undefined ? 'Recording' : live.byToken && live.user}
        <OpenFile onFile={openFile} />
        {isServed && (live === undefined || live.byToken) && (
          <button type="button" onClick={onClose}>
            {live === undefined ? 'Close' : 'Sign out'}
          </button>
        )}
      </Frame>
    </DashboardContext.Provider>
  );
}

function useUtc(): readonly [boolean, (isUtc: boolean) => void] {
  const [isUtc, setChosen] = useState(() => withStorage((storage) => storage.getItem(utcKey)) === 'true');
  setUtc(isUtc);
  const choose = (isChosen: boolean) => {
    setChosen(isChosen);
    withStorage((storage) => storage.setItem(utcKey, String(isChosen)));
  };
  return [isUtc, choose];
}

/** A report in a sandboxed frame has no storage, and must open nevertheless. */
function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  return tryOr(() => use(localStorage), undefined);
}

/** The address, in the URL and the browser's history. */
function useAddress(source: HistorySource): readonly [PageAddress, Dashboard['open']] {
  const [address, setAddress] = useState(() => parseAddress(location.hash, source.now()));
  const current = useRef(address);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  useEffect(() => {
    const read = () => {
      clearTimeout(timer.current);
      current.current = parseAddress(location.hash, source.now());
      setAddress(current.current);
      scrollTo(0, 0);
    };
    addEventListener('hashchange', read);
    return () => removeEventListener('hashchange', read);
  }, [source]);
  const open = useCallback<Dashboard['open']>((changes, isPassing = false) => {
    current.current = { ...current.current, problem: undefined, ...changes };
    setAddress(current.current);
    clearTimeout(timer.current);
    const write = () => history.replaceState(null, '', pageAddressText(current.current));
    if (isPassing) timer.current = setTimeout(write, addressMs);
    else history.pushState(null, '', pageAddressText(current.current));
  }, []);
  return [address, open];
}

/** Rises after each change, at most a few times a second, and from time to time without one. */
function useRevision({ live }: HistorySource): Pick<Dashboard, 'revision' | 'refresh'> & { readonly isConnected: boolean } {
  const [revision, setRevision] = useState(0);
  const [isConnected, setConnected] = useState(true);
  useEffect(() => {
    if (live === undefined) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let due = Number.POSITIVE_INFINITY;
    let refreshedAt: readonly number[] = [];
    const refreshIn = (ms: number) => {
      if (performance.now() + ms >= due) return;
      clearTimeout(timer);
      due = performance.now() + ms;
      timer = setTimeout(() => {
        due = Number.POSITIVE_INFINITY;
        refreshedAt = [performance.now(), ...refreshedAt].slice(0, busy.refreshes);
        setRevision((before) => before + 1);
        refreshIn(idleRefreshMs);
      }, ms);
    };
    refreshIn(idleRefreshMs);
    const isBusy = () => performance.now() - (refreshedAt[busy.refreshes - 1] ?? Number.NEGATIVE_INFINITY) < busy.withinMs;
    const end = live.follow(() => refreshIn(isBusy() ? busy.refreshMs : refreshMs), setConnected);
    return () => {
      clearTimeout(timer);
      end();
    };
  }, [live]);
  return { revision, refresh: () => setRevision((before) => before + 1), isConnected };
}
