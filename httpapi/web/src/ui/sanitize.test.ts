// @vitest-environment jsdom
import { marked } from 'marked';
import { expect, test, vi } from 'vitest';
import { renderMarkdown } from './sanitize';

const id = 'a'.repeat(64);

function render(text: string): HTMLElement {
  const root = document.createElement('div');
  root.append(renderMarkdown(text, (media) => `/media/${media}`));
  return root;
}

test('ordinary Markdown is kept', () => {
  const root = render('**bold** `a<b`\n\n| x |\n|--:|\n| 1 |\n\n<details><summary>More</summary>text</details>');
  expect(root.querySelector('strong')?.textContent).toBe('bold');
  expect(root.querySelector('code')?.textContent).toBe('a<b');
  expect(root.querySelector('td')?.align).toBe('right');
  expect(root.querySelector('summary')?.textContent).toBe('More');
});

test('a link to a file names the clue that shows it', () => {
  const fragment = renderMarkdown(`[log](media:${id}) ![map](media:${id})`, (media) => `/media/${media}`, 'vault');
  expect(fragment.querySelector('a')?.getAttribute('href')).toBe(`/media/${id}?clue=vault`);
  expect(fragment.querySelector('img')?.getAttribute('src')).toBe(`/media/${id}`);
});

test('each block has its own direction, unless the author sets one', () => {
  const blocks = render('North\n\nצפון\n\n- شمال\n\n<p dir="rtl">42</p>').children;
  expect([...blocks].map((block) => block.getAttribute('dir'))).toEqual(['auto', 'auto', 'auto', 'rtl']);
});

test('uploads become pictures that can be enlarged, and links', () => {
  const root = render(`![A gate](media:${id}) [rules](media:${id})`);
  expect(root.querySelector('button > img')?.getAttribute('src')).toBe(`/media/${id}`);
  expect(root.querySelector('button')?.getAttribute('aria-label')).toBe('Enlarge picture: A gate');
  expect(root.querySelector('a')?.getAttribute('href')).toBe(`/media/${id}`);
});

test.each(['https://example.org/a', 'tel:112', 'mailto:help@example.org', 'geo:47.2,8.5'])(
  'a link to %s opens outside the app, without a referrer',
  (url) => {
    const link = render(`[x](${url})`).querySelector('a');
    expect([link?.getAttribute('href'), link?.target, link?.rel]).toEqual([url, '_blank', 'noopener noreferrer']);
  },
);

test('a remote picture becomes a link', () => {
  const root = render('![A gate](https://example.org/gate.jpg)');
  expect(root.querySelector('img')).toBeNull();
  expect(root.querySelector('a')?.href).toBe('https://example.org/gate.jpg');
});

test.each([
  '<script>alert(1)</script>',
  '<img src=x onerror=alert(1)>',
  '<svg><image href="https://example.org/x"/></svg>',
  '<iframe src="https://example.org"></iframe>',
  '<form action="https://example.org"><input name="code"><button>Go</button></form>',
  '<style>body { display: none }</style><link rel="stylesheet" href="https://example.org">',
  '<video poster="https://example.org/x"></video><object data="https://example.org"></object>',
  '<p style="position: fixed" class="bar" id="root" onclick="alert(1)" >x</p>',
  '<meta http-equiv="refresh" content="0; url=https://example.org"><base href="https://example.org">',
  '<table background="https://example.org/x"><tr><td>x</td></tr></table>',
  '[x](javascript:alert(1))',
  '<a href="java\tscript:alert(1)">x</a>',
  '[x](data:text/html,x) [x](intent://scan) [x](//example.org) [x](/v1/session)',
  '![x](media:../../session) ![x](//example.org/x) ![x](data:image/svg+xml,x)',
  '- [x] done',
])('only inert text is left of %s', (text) => {
  for (const element of render(text).querySelectorAll('*')) {
    expect(element.tagName).toMatch(/^(P|UL|LI|TABLE|TBODY|TR|TD)$/);
    expect(element.getAttributeNames().filter((name) => name !== 'tabindex' && name !== 'dir')).toEqual([]);
  }
});

test('a text that cannot be rendered is shown as written', () => {
  vi.spyOn(marked, 'parse').mockImplementationOnce(() => {
    throw new Error('injected');
  });
  expect(render('<b>Go</b> *north*').textContent).toBe('<b>Go</b> *north*');
  expect(render('*north*').querySelector('em')).not.toBeNull();
});

test('uploaded recordings play in place, and remote ones do not load', () => {
  const root = render(`![Guide](media:${id}#audio) [Film](media:${id}#video) ![](https://example.org/a#video)`);
  const players = [...root.querySelectorAll('[controls]:not([autoplay])')];
  expect(players.map((p) => [p.tagName, p.getAttribute('src'), p.getAttribute('aria-label')])).toEqual([
    ['AUDIO', `/media/${id}`, 'Guide'],
    ['VIDEO', `/media/${id}`, 'Film'],
  ]);
});
