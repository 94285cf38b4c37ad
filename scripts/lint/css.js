// Checks the syntax of style sheets, and their properties and values against the CSS grammar.
//
//   node scripts/lint/css.js FILE...      exits with 1 if there are findings
/* eslint-env node */
"use strict";

const fs = require("fs");
const csstree = require("css-tree");

for (const file of process.argv.slice(2)) {
  const report = (line, message) => {
    console.error(`${file}:${line}: ${message}`);
    process.exitCode = 1;
  };
  const sheet = csstree.parse(fs.readFileSync(file, "utf8"), {
    positions: true,
    onParseError: (error) => report(error.line, error.message),
  });
  csstree.walk(sheet, (node) => {
    if (node.type !== "Declaration" || node.property.startsWith("--")) return;
    // The grammar cannot decide a value that contains a variable.
    const error = csstree.generate(node.value).includes("var(")
      ? csstree.lexer.checkPropertyName(node.property)
      : csstree.lexer.matchProperty(node.property, node.value).error;
    if (error) report(node.loc.start.line, error.message);
  });
}
