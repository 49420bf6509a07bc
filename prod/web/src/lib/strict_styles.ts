/**
 * xterm.js writes <style> elements and style attributes, which the Content-Security-Policy
 * refuses, and has no option for another way. The policy does let a script use the CSS object
 * model, so the elements that xterm.js creates are made to do that.
 */

/** Lasts until the returned function is called, which also removes the style sheets. */
export function redirectInlineStyles(): () => void {
  const create = document.createElement.bind(document);
  const sheets: CSSStyleSheet[] = [];
  document.createElement = (tag: string) => {
    const element = create(tag === "style" ? "template" : tag);
    if (tag === "style") {
      const sheet = new CSSStyleSheet();
      sheets.push(sheet);
      document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
      Object.defineProperty(element, "textContent", {
        set: (css: string) => sheet.replaceSync(css),
      });
    } else if (tag === "span") {
      const set = element.setAttribute.bind(element);
      element.setAttribute = (name, value) => {
        if (name === "style") element.style.cssText = value;
        else set(name, value);
      };
    }
    return element;
  };
  return () => {
    Reflect.deleteProperty(document, "createElement");
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter(
      (one) => !sheets.includes(one),
    );
  };
}
