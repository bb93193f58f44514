/** Renders TeX as MathML. Only a text with a formula loads this module. */

import temml from 'temml';
import 'temml/dist/Temml-Local.css';
import './math.css';

/** Macros can expand exponentially. */
const definition = /\\([gex]?def|(future)?let|(new|renew|provide)command)(?![a-zA-Z])/;

/** The largest size that a formula can ask for, in em and in pt. */
const maxSize: [number, number] = [10, 100];

interface TreeNode {
  attributes?: Record<string, string>;
  style?: Record<string, string>;
  children?: TreeNode[];
}

/** The pages' policy blocks style attributes, but not the style property. An id could shadow one of the page's. */
function restrict(node: TreeNode): void {
  if (node.attributes?.style) node.style = { cssText: node.attributes.style, ...node.style };
  delete node.attributes?.style;
  delete node.attributes?.id;
  node.children?.forEach(restrict);
}

/** Renders the formula in an element. One that is not valid stays as it was written. */
export function renderMath(element: HTMLElement): void {
  const [, signs, tex] = /^(\$\$?)([^]{1,4000})\1$/.exec(element.textContent) ?? [];
  if (!tex || definition.test(tex)) return;
  const displayMode = signs === '$$';
  try {
    const tree = temml.__renderToMathMLTree(tex, { displayMode, maxSize, throwOnError: true, trust: false });
    restrict(tree);
    element.replaceChildren(tree.toNode());
  } catch {
    return;
  }
  if (displayMode) {
    element.className = 'math-display';
    element.tabIndex = 0; // it may scroll
  }
}
