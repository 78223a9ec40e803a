/** The page in the browser: shows the view that the address names, and keeps it up to date. It only reads. */
import { html, nothing, render } from 'lit-html';
import { keyed } from 'lit-html/directives/keyed.js';
import type { ClusterDetails, RunRow } from '../../health/shown.ts';
import { formatUtc } from '../../health/time-words.ts';
import type {
  Backups,
  Clusters,
  DeletedCluster,
  Events,
  Hit,
  Listed,
  SampleHistory,
} from '../../screens/web-ui-answers.ts';
import { clusterView, deletedClusterView } from './cluster-view.ts';
import { command, FILLED, forgetValues, setContext } from './commands.ts';
import { Feed, type FeedFailure, token } from './feed.ts';
import { backupsView, clustersView, type Frame, restoresView, searchView } from './list-views.ts';
import { empty, type Shown } from './parts.ts';
import type { Choice } from './point-picker.ts';
import { type Point, toParameters } from './restore-points.ts';

const LIST_MS = 2_000;
const HISTORY_MS = 15_000;
const TYPING_MS = 150;

/** A part of the page with an address of its own. */
interface View {
  /** Focus and scrolling stay while this does, as between the tabs of a cluster. */
  readonly path: string;
  readonly title: string;
  /** The tab that it belongs to. */
  readonly tab?: string;
  /** The only one that it lists. The other tabs keep it. */
  readonly namespace?: string;
  /** What it has searched for. */
  readonly words?: string | undefined;
  /** The first one has the data without which nothing is shown. */
  readonly feeds: readonly [Feed<unknown>, ...Feed<unknown>[]];
  body(): Shown;
}

function viewAt(address: string): View {
  const [path = '', query] = address.replace(/^#\/?/, '').split(/\?(.*)/);
  const parameters = new URLSearchParams(query);
  const [first, namespace = '', name = '', part] = path.split('/');
  const changed: Frame['address'] = (changes) => {
    const next = new URLSearchParams(parameters);
    for (const [key, value] of Object.entries(changes)) value === null ? next.delete(key) : next.set(key, value);
    return `#/${path}${next.size > 0 ? `?${next}` : ''}`;
  };
  const more: Frame['more'] = ({ rows, total }) =>
    rows.length < total
      ? html`<p>${rows.length} of ${total}. <a href=${changed({ rows: `${rows.length * 5}` })}>Show more</a></p>`
      : nothing;
  const only = parameters.get('namespace') ?? '';
  const listing = <T>(list: string, title: string, show: (data: T, frame: Frame) => Shown): View => {
    const feed = new Feed<T>(`${list}?${parameters}`, LIST_MS, draw);
    const body = () => {
      const { data, namespaces, forbidden, now } = feed.answer!;
      return show(data, { more, address: changed, namespace: only, namespaces, forbidden, now });
    };
    return { path, title, tab: title, namespace: only, words: parameters.get('for') ?? undefined, feeds: [feed], body };
  };
  switch (first) {
    case 'cluster': {
      const key = [namespace, name].map(encodeURIComponent).join('/');
      const cluster = new Feed<ClusterDetails | DeletedCluster>(`cluster/${key}`, LIST_MS, draw);
      const history = new Feed<SampleHistory>(`history/${key}`, HISTORY_MS, draw);
      // Kubernetes has to list them each time.
      const events = part === 'events' ? [new Feed<Events>(`events/${key}`, HISTORY_MS, draw)] : [];
      const choice: Choice & { point: Point | undefined } = {
        point: parameters.has('at')
          ? { time: Number(parameters.get('at')), snapshot: parameters.get('snapshot') ?? undefined }
          : undefined,
        choose(point) {
          this.point = point;
          draw();
          // Browsers limit how often the address may change, and a drag chooses many points.
          clearTimeout(choosing);
          const address = `#/${path}?${toParameters(point)}`;
          choosing = setTimeout(() => window.history.replaceState(null, '', address), TYPING_MS);
        },
      };
      const body = () => {
        const { data, forbidden, now } = cluster.answer!;
        if ('isDeleted' in data) return deletedClusterView(data, now);
        return clusterView(data, part, {
          history: history.answer?.data,
          events: events[0]?.answer?.data,
          choice,
          forbidden,
          now,
        });
      };
      return { path: `cluster/${key}`, title: name, tab: 'Clusters', feeds: [cluster, history, ...events], body };
    }
    case 'backups':
      return listing<Backups>(first, 'Backups', backupsView);
    case 'restores':
      return listing<Listed<RunRow>>(first, 'Restores', restoresView);
    case 'search':
      return listing<Listed<Hit>>(first, 'Search', (data, frame) =>
        searchView(data, parameters.get('for') ?? '', frame),
      );
    default:
      return listing<Clusters>('clusters', 'Clusters', (data, frame) =>
        clustersView(data, parameters.get('state'), frame),
      );
  }
}

/** What is drawn. It stays until the view that the address names has its first answer, so that nothing flickers. */
let shown: View | undefined;
let wanted = viewAt(location.hash);
let typing: number | undefined;
let choosing: number | undefined;
/** Enter was pressed before the results for the typed words had come. */
let opensFirstHit = false;

function follow(): void {
  clearTimeout(choosing);
  for (const feed of wanted.feeds) feed.end();
  wanted = viewAt(location.hash);
}

const field = () => document.querySelector<HTMLInputElement>('input[type=search]');

function search(): void {
  const words = field()?.value.trim() ?? '';
  const query = new URLSearchParams({
    ...(words && { for: words }),
    ...(wanted.namespace && { namespace: wanted.namespace }),
  });
  const address = `#/${words === '' ? 'clusters' : 'search'}${query.size > 0 ? `?${query}` : ''}`;
  // One step back leaves the search, however many letters were typed.
  if (wanted.path === 'search') location.replace(address);
  else location.hash = address;
}

function openFirstHit(): void {
  if (!opensFirstHit || shown?.words !== field()?.value.trim()) return;
  opensFirstHit = false;
  const link = document.querySelector<HTMLElement>('table[aria-label=Results] tbody tr:first-child a');
  if (link) field()?.blur();
  link?.click();
}

function draw(): void {
  const [{ answer, failure }] = wanted.feeds;
  if (answer === undefined && failure === undefined) return;
  const before = shown;
  shown = wanted;
  if (before?.path !== shown.path) forgetValues();
  setContext(answer?.context);
  // Behind an Ingress, the host says which Kubernetes cluster this is.
  const place = answer?.context ?? (['127.0.0.1', 'localhost'].includes(location.hostname) ? '' : location.hostname);
  document.title = [shown.title, place, 'Raftsman'].filter(Boolean).join(' · ');
  const isLocked = failure?.status === 401;
  const body = isLocked
    ? signIn(failure)
    : answer
      ? shown.body()
      : html`<h1 tabindex="-1">${shown.title}</h1>${empty(failure!.message)}`;
  const since = answer && formatUtc(new Date(answer.now).toISOString());
  render(
    html`<header class="top">
        <a class="brand" href="#/clusters"><svg viewBox="0 0 24 24" aria-hidden="true"><path d="M5 7v13M12 4v16M19 7v13" /></svg>Raftsman</a>
        ${place ? html`<span class="place"><span class="faint">Kubernetes:</span> ${place}</span>` : nothing}
        ${isLocked ? nothing : navigation(shown)}
      </header>
      <div role="status">${failure && answer ? html`<p class="stale">${failure.message} This is what the operator said at ${since}.</p>` : nothing}</div>
      <main>${keyed(shown.path, body)}</main>
      <footer>${answer ? reader(answer.reader) : nothing}</footer>`,
    document.body,
  );
  if (before !== shown) arrive(before?.path !== shown.path, before === undefined);
  openFirstHit();
}

function arrive(isElsewhere: boolean, isFirst: boolean): void {
  const input = field();
  if (input && document.activeElement === input) return;
  if (input) input.value = shown?.words ?? '';
  if (!isElsewhere || isFirst) return;
  scrollTo(0, 0);
  document.querySelector('h1')?.focus({ preventScroll: true });
}

function navigation({ tab, namespace }: View): Shown {
  const query = namespace ? `?${new URLSearchParams({ namespace })}` : '';
  const link = (title: string) =>
    html`<a href="#/${title.toLowerCase()}${query}" aria-current=${tab === title ? 'page' : nothing}>${title}</a>`;
  const soon = () => {
    opensFirstHit = false;
    clearTimeout(typing);
    typing = setTimeout(search, TYPING_MS);
  };
  const enter = ({ key }: KeyboardEvent) => {
    opensFirstHit = key === 'Enter';
    openFirstHit();
  };
  return html`<nav aria-label="Views">${['Clusters', 'Backups', 'Restores'].map(link)}</nav>
    <search><input type="search" aria-label="Search everything" placeholder="Search everything  /" maxlength="200" @input=${soon} @keydown=${enter} /></search>`;
}

function reader(name: string): Shown {
  const leave = () => {
    token.forget();
    follow();
  };
  return html`You see what ${name} may list. ${token.get() === null ? nothing : html`<button type="button" @click=${leave}>Sign out</button>`}`;
}

function signIn({ message }: FeedFailure): Shown {
  const enter = (event: SubmitEvent) => {
    event.preventDefault();
    // As it is copied out of a terminal or a header. A header cannot hold other characters.
    const given = String(new FormData(event.target as HTMLFormElement).get('token')).replace(/^\s*Bearer\s/i, '');
    token.set(given.replace(/[^!-~]|["']/g, ''));
    follow();
  };
  return html`<div class="sign-in">
    <h1 tabindex="-1">Sign in</h1>
    <p role="alert">${message}</p>
    <form @submit=${enter}>
      <label>Token <input name="token" type="password" autocomplete="off" required /></label><button>Sign in</button>
    </form>
    <p>You see the namespaces in which the token may list RaftClusters. This command opens the web UI without one:</p>
    ${command('kubectl raftsman ui')}
  </div>`;
}

addEventListener('hashchange', follow);
addEventListener('resize', draw);
addEventListener(FILLED, draw);
addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target instanceof HTMLInputElement || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  field()?.select();
});
