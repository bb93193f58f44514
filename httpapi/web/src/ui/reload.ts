/**
 * Makes the link that a page shows while it loads keep the URL's fragment, which may be a code. This is in a page's
 * first script, so that it runs when another script has failed; see build/first-screen.ts.
 */
document.getElementById('reload')?.addEventListener('click', (event) => {
  event.preventDefault();
  location.reload();
});
