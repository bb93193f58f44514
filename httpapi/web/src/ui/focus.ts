/** A ref that focuses its element when it is mounted. Browsers apply the autofocus attribute only once per page. */
export function focusOnMount(element: HTMLElement | null): void {
  element?.focus();
}
