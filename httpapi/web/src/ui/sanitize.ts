import DOMPurify from 'dompurify';
import { marked } from 'marked';
import { t } from '../i18n';
import { mathSyntax } from './math-syntax';
import { fileUrl } from './MediaUrl';

marked.use({ extensions: mathSyntax });

const tags = `a abbr b blockquote br caption code dd del details div dl dt em figcaption figure h1 h2 h3 h4 h5 h6 hr i img
  ins kbd li mark ol p pre q rp rt ruby s small span strong sub summary sup table tbody td tfoot th thead tr u ul`;
const attributes = 'align alt colspan data-math dir href lang rowspan src start title';

const mediaReference = /^media:([0-9a-f]{64})$/;
const recordingReference = /^media:([0-9a-f]{64})#(audio|video)/;
const externalLink = /^(https?:\/\/|mailto:|tel:|sms:|geo:)/i;

/**
 * Renders untrusted Markdown. The result runs no script, has no forms or styles, and loads only
 * the hunt's own media: mediaUrl resolves the id in a "media:ID" reference. A remote picture
 * becomes a link, so that no third party learns who reads a clue. A text that cannot be
 * rendered is shown as it was written, so the error does not reach the rest of the page.
 */
export function renderMarkdown(text: string, mediaUrl: (id: string) => string, clue = ''): DocumentFragment {
  try {
    return renderSanitized(text, mediaUrl, clue);
  } catch {
    const fragment = document.createDocumentFragment();
    const paragraph = fragment.appendChild(document.createElement('p'));
    paragraph.className = 'markdown-source';
    paragraph.textContent = text;
    return fragment;
  }
}

function renderSanitized(text: string, mediaUrl: (id: string) => string, clue: string): DocumentFragment {
  // The fragment belongs to an inert document, which loads nothing until the fragment is inserted.
  const fragment = DOMPurify.sanitize(marked.parse(text, { async: false }), {
    ALLOWED_TAGS: tags.split(/\s+/),
    ALLOWED_ATTR: attributes.split(' '),
    ALLOW_DATA_ATTR: false,
    ALLOW_ARIA_ATTR: false,
    ALLOW_UNKNOWN_PROTOCOLS: true, // "media:"; every URL is checked against an allow-list below
    RETURN_DOM_FRAGMENT: true,
  })!; // null only for XHTML
  const resolve = (url: string) => {
    const id = mediaReference.exec(url)?.[1];
    return id && mediaUrl(id);
  };
  for (const element of fragment.querySelectorAll('img, a')) {
    const [, id, kind] =
      recordingReference.exec(element.getAttribute('src') ?? element.getAttribute('href') ?? '') ?? [];
    if (id) element.replaceWith(player(kind!, mediaUrl(id), element.getAttribute('alt') ?? element.textContent));
  }
  for (const image of fragment.querySelectorAll('img')) rewriteImage(image, resolve(image.getAttribute('src') ?? ''));
  for (const link of fragment.querySelectorAll('a')) {
    const media = resolve(link.getAttribute('href') ?? '');
    rewriteLink(link, media && fileUrl(media, clue));
  }
  for (const heading of fragment.querySelectorAll('h1')) heading.setAttribute('aria-level', '2');
  for (const scrollable of fragment.querySelectorAll<HTMLElement>('pre, table')) scrollable.tabIndex = 0;
  for (const block of fragment.children) block.setAttribute('dir', block.getAttribute('dir') ?? 'auto');
  return fragment;
}

function rewriteImage(image: HTMLImageElement, media?: string) {
  const { alt, ownerDocument } = image;
  if (!media) {
    const link = ownerDocument.createElement(image.closest('a') ? 'span' : 'a');
    link.textContent = alt || t.picture.title;
    if (link.tagName === 'A') link.setAttribute('href', image.getAttribute('src') ?? '');
    image.replaceWith(link);
    return;
  }
  image.src = media;
  image.alt = alt;
  if (image.closest('a')) return;
  const button = ownerDocument.createElement('button');
  button.type = 'button';
  button.setAttribute('aria-label', t.picture.enlarge({ hasDescription: !!alt, description: alt }));
  image.replaceWith(button);
  button.append(image);
  // A reference without #audio or #video may still be a recording.
  image.onerror = async () => {
    const response = await fetch(media, { headers: { Range: 'bytes=0-0' } }).catch(() => undefined);
    const kind = /^(audio|video)\//.exec(response?.headers.get('Content-Type') ?? '')?.[1];
    if (kind) button.replaceWith(player(kind, media, alt));
  };
}

/** Returns an audio or video element with its caption. It plays only on a tap. */
function player(kind: string, src: string, caption: string): HTMLElement {
  const media = Object.assign(document.createElement(kind), {
    controls: true,
    playsInline: true,
    preload: 'metadata',
    src,
  });
  if (caption) media.setAttribute('aria-label', caption);
  const frame = document.createElement('span');
  frame.className = 'markdown-recording';
  frame.append(media, caption);
  return frame;
}

function rewriteLink(link: HTMLAnchorElement, media?: string) {
  if (media) {
    link.href = media;
  } else if (!externalLink.test(link.getAttribute('href') ?? '')) {
    link.replaceWith(...link.childNodes);
    return;
  }
  link.target = '_blank';
  link.rel = 'noopener noreferrer';
}
