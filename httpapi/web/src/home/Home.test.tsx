import { expect, test } from 'vitest';
import {
  at,
  browser,
  DAY,
  example,
  expectAccessible,
  fill,
  problem,
  render,
  screen,
  server,
  textOf,
  user,
} from '../testing';
import { Home } from './Home';

const FIND = 'POST /v1/hunts:find';

test('the home page says when a public hunt starts', async () => {
  const hunt = example('GET /v1/hunts/{hunt}', { title: 'Spring Puzzle Night', public: true, starts_at: at(2 * DAY) });
  server.on('GET /v1/hunts', { hunts: [hunt] });

  await render(<Home />);

  expect(textOf(screen.getByRole('listitem'))).toMatch(/Starts .* Spring Puzzle Night/);
  await expectAccessible();
});

test('a team’s code leads to the page that joins the team', async () => {
  server.on('GET /v1/hunts', { hunts: [] });
  server.on(FIND, ({ body }) => (body.code === '4qya wkrt b5bd' ? { hunt: 'club' } : problem(404, 'not_found')));
  await render(<Home />);

  await fill(screen.getByLabelText('Your code'), '7KQ2-M9XD-40TB');
  await user.click(screen.getByRole('button', { name: 'Continue' }));
  expect(screen.getByRole('alert')).toHaveTextContent('That code was not found');
  await expectAccessible();

  await fill(screen.getByLabelText('Your code'), '4qya wkrt b5bd');
  await user.click(screen.getByRole('button', { name: 'Continue' }));
  expect(browser.loads).toEqual([`${location.origin}/h/club/join#4qya%20wkrt%20b5bd`]);
});

test.each(['/join#4QYA-WKRT-B5BD', '#register=pub%207'])(
  'a pasted link that ends in %s leads to its hunt',
  async (end) => {
    server.on('GET /v1/hunts', { hunts: [] });
    await render(<Home />);

    await fill(screen.getByLabelText('Your code'), ` https://example.org/games/h/club${end}`);
    await user.click(screen.getByRole('button', { name: 'Continue' }));

    expect(browser.loads).toEqual([`${location.origin}/h/club${end}`]);
  },
);
