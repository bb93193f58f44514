/** The inbox's requests. */

import { api, apiUrl, body, LONG_TIMEOUT, withTimeout, type Hunt, type Schemas } from '../data';

export type Item = Schemas['InboxItem'];
export type Detail = Schemas['InboxDetail'];
export type View = 'open' | 'closed';
export type Kind = Item['kind'] | 'all';

export type Verdict =
  ({ action: 'accept' } & Schemas['NewAcceptance']) | ({ action: 'reject' } & Schemas['NewRejection']);
export type Decision = Verdict | { action: 'answer'; text: string } | { action: 'reopen' };

export function listItems(hunt: string, state: View, kind: Kind, size: number) {
  const query = { state, kind: kind === 'all' ? undefined : kind, page_size: size };
  return body(api.GET('/v1/hunts/{hunt}/inbox', { params: { path: { hunt }, query } }));
}

/** A photo that is shared at once stays open, so that staff can reject it, but it does not wait for them. */
export function awaitsJudge({ privacy }: Hunt, item: Item): boolean {
  const sharedAtOnce = privacy?.at_once && item.review === 'after' && item.form !== 'text';
  return item.state === 'open' && !sharedAtOnce;
}

/** Counts the photos, videos and open answers that await a judge. If photos count at once, it looks at 1,000 items. */
export async function countUnjudged(hunt: Hunt): Promise<number> {
  if (!hunt.privacy?.at_once) return (await listItems(hunt.id, 'open', 'photo', 1)).open;
  const { inbox } = await listItems(hunt.id, 'open', 'photo', 1000);
  return inbox.filter((item) => awaitsJudge(hunt, item)).length;
}

/** Reads the first pages of the gallery. */
export async function readGallery(hunt: string, pages: number): Promise<{ items: Item[]; more: boolean }> {
  const items: Item[] = [];
  let page_token: string | undefined;
  do {
    const params = { path: { hunt }, query: { page_size: 1000, page_token } };
    const page: Schemas['Gallery'] = await body(api.GET('/v1/hunts/{hunt}/gallery', { params }));
    items.push(...page.gallery);
    page_token = page.next_page_token;
  } while (page_token && --pages > 0);
  return { items, more: !!page_token };
}

export function readItem(hunt: string, item: string): Promise<Detail> {
  return body(api.GET('/v1/hunts/{hunt}/inbox/{item}', { params: { path: { hunt, item } } }));
}

export function claim(hunt: string, item: string, takeOver = false): Promise<Item> {
  const options = { params: { path: { hunt, item } }, body: { take_over: takeOver } };
  return body(api.POST('/v1/hunts/{hunt}/inbox/{item}/claim', options));
}

/** The request outlives the page, so that closing a tab frees its item. */
export function release(hunt: string, item: string): Promise<Item> {
  const options = { params: { path: { hunt, item } }, keepalive: true };
  return body(api.POST('/v1/hunts/{hunt}/inbox/{item}/release', options));
}

export function decide(hunt: string, item: string, { action, ...fields }: Decision, key: string): Promise<Item> {
  const params = { path: { hunt, item }, header: { 'Idempotency-Key': key } };
  const path = `/v1/hunts/{hunt}/inbox/{item}/${action}` as '/v1/hunts/{hunt}/inbox/{item}/accept';
  return body(api.POST(path, { params, body: action === 'reopen' ? undefined : (fields as never) }));
}

/**
 * Accepts or rejects items, all or none. The same request reverses the decisions that they show, if those differ. It
 * returns the number of items that did not have the decision yet.
 */
export async function overrule(hunt: string, items: Item[], verdict: Verdict, key: string): Promise<number> {
  const decisions = (await Promise.all(items.map((item) => decisionOn(hunt, item, verdict)))).flat();
  const params = { path: { hunt }, header: { 'Idempotency-Key': key } };
  const request = { params, body: { decisions }, ...withTimeout(LONG_TIMEOUT) };
  if (decisions.length > 0) await api.POST('/v1/hunts/{hunt}/inbox:decide', request);
  return decisions.length;
}

/** Returns the decision that gives an item a verdict, or none if it already has that. */
async function decisionOn(hunt: string, item: Item, verdict: Verdict): Promise<Schemas['ItemDecision'][]> {
  const accepts = verdict.action === 'accept';
  const earlier = item.state === (accepts ? 'accepted' : 'rejected') ? item.decision : undefined;
  const text = (accepts ? verdict.text : verdict.reason) ?? earlier?.text;
  const bonus = accepts ? (verdict.bonus ?? earlier?.bonus) : undefined;
  if (earlier && text === earlier.text && (bonus ?? 0) === (earlier.bonus ?? 0)) return [];

  // A new bonus or note leaves the rest of a judge's decision as it is, including a part of the points.
  const replaces = item.decision?.at;
  if (!accepts) return [{ item: item.id, reject: { reason: verdict.reason, replaces } }];
  return [{ item: item.id, accept: { points: await givenPoints(hunt, item), text, bonus, replaces } }];
}

/** Keeps a photo from other teams and the big screen, or shares it again. */
export function setHidden(hunt: string, item: string, hidden: boolean, key: string): Promise<Item> {
  const params = { path: { hunt, item }, header: { 'Idempotency-Key': key } };
  return body(api.POST(`/v1/hunts/{hunt}/inbox/{item}/${hidden ? 'hide' : 'unhide'}`, { params }));
}

/** Returns the part of the points that a judge has given, scaled to the clue's current points, or else undefined. */
async function givenPoints(hunt: string, { id, decision }: Item): Promise<number | undefined> {
  if (!decision?.out_of) return undefined;
  if (!decision.points) return 0;
  const current = (await readItem(hunt, id)).reference?.points;
  return current ? Math.max(1, Math.round((current * decision.points) / decision.out_of)) : undefined;
}

/** Returns the URL of an item's photo, or of a file that its clue links to. */
export function fileUrl(hunt: string, item: string, media: string): string {
  return apiUrl(`/v1/hunts/${hunt}/inbox/${item}/media/${media}`);
}

/** Returns another judge's claim on an item, unless it has expired. */
export function foreignClaim({ claim }: Item, now: number): Item['claim'] {
  return claim && !claim.mine && Date.parse(claim.expires_at) > now ? claim : undefined;
}
