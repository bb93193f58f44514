/** Renders TeX as MathML. Only a text with a formula loads this module. */

import temml from 'temml';
import 'temml/dist/Temml-Local.css';
import './math.css';

/** Macros can expand exponentially. */
const definition = /\\([gex]?def|(future)?let|(new|renew|provide)command)(?![a-zA-Z])/;

/** Temml allocates as many columns as alignat asks for. A name that is not plain could expand to that one. */
const unboundedEnvironment = /\\begin(?![a-z]|\s*\{((?!align(ed)?at)[a-z]+\*?|align(ed)?at\*?\}\s*\{\d\d?)\})/i;

/** These render an argument up to three times, so nesting them is exponential. The arrows are those of \ce. */
const repeating = /\\(cancelto|(math)?llap|equilibrium)|<=>>|<<=>/g;
const maxRepeating = 4;

function isTooCostly(tex: string): boolean {
  return definition.test(tex) || unboundedEnvironment.test(tex) || (tex.match(repeating) ?? []).length > maxRepeating;
}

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
  if (!tex || isTooCostly(tex)) return;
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
