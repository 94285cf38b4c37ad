/// The style sheet and the script of the HTML report; both stand in the page itself.
package enum ReportStyle {
  /// Everything for the page's head.
  static var sheet: Markup { .tag("style", [:], rules) }

  /// The CSS, with the palette.
  package static var rules: Markup {
    Markup(joining: [
      Markup(whole: Palette.declarations), page, blocks, tables, charts, DiagramDrawing.sheet,
      media,
    ])
  }

  /// Folds what is secondary, which is open without a script and on paper.
  static let script = Markup(
    trusted: """
      <script>
      (function () {
        var folds = document.querySelectorAll("details.fold");
        var set = function (open) { folds.forEach(function (fold) { fold.open = open; }); };
        set(false);
        var unfold = function () {
          var target = document.getElementById(location.hash.slice(1));
          if (!target || !target.closest("details")) return;
          folds.forEach(function (fold) { if (fold.contains(target)) fold.open = true; });
          target.scrollIntoView();
        };
        window.addEventListener("hashchange", unfold);
        window.addEventListener("beforeprint", function () { set(true); });
        unfold();
      })();
      </script>
      """)

  private static let page = Markup(
    trusted: """
      :root { color-scheme: light dark; }
      * { box-sizing: border-box; }
      html { -webkit-text-size-adjust: 100%; scroll-padding-top: 1rem; }
      body { margin: 0; background: var(--ground); color: var(--ink);
        font: 1rem/1.55 system-ui, -apple-system, Segoe UI, Roboto, Helvetica, Arial, sans-serif;
        overflow-wrap: anywhere; }
      main { max-width: 60rem; margin: 0 auto; padding: 2rem 1.25rem 4rem; }
      main.wide { max-width: 74rem; }
      h1, h2, h3, h4 { line-height: 1.25; text-wrap: balance; overflow-wrap: anywhere; }
      h1 { font-size: 1.7rem; margin: .25rem 0 1.25rem; font-weight: 650; }
      h2 { font-size: 1.25rem; margin: 3.25rem 0 .75rem; padding-top: 1rem;
        border-top: 1px solid var(--line); font-weight: 650; }
      h3 { font-size: 1.05rem; margin: 2rem 0 .5rem; font-weight: 650; }
      h4 { font-size: .95rem; margin: 1.25rem 0 .35rem; font-weight: 650; }
      p, ul, ol { margin: .5rem 0; max-width: 46rem; }
      ul, ol { padding-left: 1.25rem; }
      li { margin: .2rem 0; }
      a { color: var(--link); text-underline-offset: .15em; }
      a:focus-visible, summary:focus-visible, .scroll:focus-visible {
        outline: 2px solid var(--link); outline-offset: 2px; }
      code, pre { font-family: ui-monospace, SFMono-Regular, Menlo, Consolas, monospace;
        font-size: .875em; }
      code { overflow-wrap: anywhere; }
      .faint, .note { color: var(--muted); }
      .note { font-size: .875rem; font-weight: 400; }
      .strong { font-weight: 650; }
      .good { color: var(--good); }
      .bad { color: var(--bad); }
      .doubtful { color: var(--doubtful); }
      .hidden { position: absolute; width: 1px; height: 1px; overflow: hidden;
        clip-path: inset(50%); white-space: nowrap; }
      .skip:not(:focus) { position: absolute; left: -100rem; }

      """)

  private static let blocks = Markup(
    trusted: """
      .eyebrow { color: var(--muted); font-size: .875rem; margin: 0; }
      .verdict { border: 1px solid var(--line); border-left: 6px solid currentColor;
        border-radius: 6px; padding: .8rem 1.1rem; margin: 0 0 1.5rem; }
      .verdict.good { background: var(--good-tint); }
      .verdict.bad { background: var(--bad-tint); }
      .verdict.doubtful { background: var(--doubtful-tint); }
      .verdict strong { display: block; font-size: 1.3rem; line-height: 1.3; }
      .verdict p { margin: .15rem 0 0; color: var(--ink); }
      .verdict ul { color: var(--ink); }
      .columns { display: grid; grid-template-columns: repeat(auto-fit, minmax(17rem, 1fr));
        gap: .5rem 2rem; }
      .columns h2 { margin: 1rem 0 .25rem; padding: 0; border: 0; font-size: 1.05rem; }
      pre { background: var(--raised); border-radius: 6px; padding: .7rem .9rem; margin: .5rem 0;
        white-space: pre-wrap; overflow-wrap: anywhere; }
      nav ul { display: flex; flex-wrap: wrap; gap: .25rem 1.1rem; padding: 0; list-style: none;
        font-size: .9rem; max-width: none; margin: 1.5rem 0 0; }
      details.fold { margin: .75rem 0; }
      summary { cursor: pointer; font-weight: 650; padding: .25rem 0; }
      summary .note { font-weight: 400; }
      details.chapter { margin: 0; border-top: 1px solid var(--line); }
      :not(.chapter) + details.chapter { margin-top: 2.5rem; }
      details.chapter[open] { padding-bottom: 1.5rem; }
      details.chapter > summary { padding: .6rem 0; }
      details.chapter > summary h2 { display: inline; margin: 0; padding: 0; border: 0;
        font-size: 1.05rem; }
      dl.facts { display: grid; grid-template-columns: minmax(8rem, max-content) 1fr;
        gap: .3rem 1.25rem; }
      dl.facts dt { color: var(--muted); }
      dl.facts dd { margin: 0; }
      .story { border-left: 3px solid var(--line); padding-left: 1rem; margin: 1rem 0 1.5rem; }
      footer { margin-top: 4rem; color: var(--muted); font-size: .875rem; }

      """)

  private static let tables = Markup(
    trusted: """
      .scroll { position: relative; overflow-x: auto; margin: .75rem 0; }
      table { border-collapse: collapse; font-size: .9rem; line-height: 1.4; width: 100%; }
      caption { text-align: left; color: var(--muted); font-size: .875rem; padding: 0 0 .4rem; }
      th, td { text-align: left; vertical-align: top; padding: .35rem .6rem;
        border-bottom: 1px solid var(--line); overflow-wrap: break-word; }
      thead th { font-weight: 650; vertical-align: bottom; border-bottom-width: 2px; }
      td.text, th.text { overflow-wrap: anywhere; min-width: 10rem; }
      tbody th { font-weight: 400; }
      th .note { display: block; }
      td.number, th.number { text-align: right; font-variant-numeric: tabular-nums; }
      td.number { white-space: nowrap; }
      tr.total th, tr.total td { border-top: 2px solid var(--line); font-weight: 650; }
      tbody th.part { padding-left: 1.6rem; }
      table.summary { width: auto; min-width: 60%; font-size: 1rem; }
      table.compact { width: auto; }
      .answers { display: grid; grid-template-columns: repeat(auto-fit, minmax(17rem, 1fr));
        gap: .5rem; margin: .5rem 0; }
      .answer { border-left: 4px solid currentColor; border-radius: 4px; padding: .45rem .7rem;
        background: var(--raised); line-height: 1.35; }
      .answer p { margin: .2rem 0 0; color: var(--ink); font-size: .875rem; }
      table.claims tbody th { min-width: 14rem; }
      table.claims tbody th .note { display: inline; white-space: nowrap; font-size: .75rem; }
      table.claims td { min-width: 7.5rem; color: var(--muted); }
      table.claims td .note { display: block; font-size: .75rem; }
      table.claims td.held { color: var(--good); }
      table.claims td.violated { background: var(--bad-tint); color: var(--bad);
        font-weight: 650; }
      table.claims td a { color: inherit; }

      """)

  static let charts = Markup(
    trusted: """
      figure { margin: 1.25rem 0 2rem; }
      figcaption { font-weight: 650; margin-bottom: .25rem; }
      svg.chart { display: block; width: 100%; height: auto; overflow: visible; }
      svg.narrow { display: none; }
      .chart text { fill: var(--ink); }
      .chart .gutter, .chart .tick, .chart .phase, .chart .key, .chart .peak { fill: var(--muted); }
      .chart .panel-title { font-weight: 650; }
      .chart path { fill: none; stroke: var(--line); }
      .chart .axis { stroke: var(--muted); }
      .chart .line { stroke-width: 1.6; stroke-linejoin: round; }
      .chart .line.first { stroke: var(--first); }
      .chart .line.second { stroke: var(--second); stroke-dasharray: 5 2.5; }
      .chart .line.third { stroke: var(--third); stroke-width: 1.1; stroke-dasharray: 1.5 2; }
      .chart .area { stroke: none; fill: var(--first); fill-opacity: .13; }
      .chart .tint { fill: var(--fault); fill-opacity: .09; }
      .chart .tint.undoing { fill-opacity: .045; }
      .chart .tint.unproved { fill-opacity: .35; }
      .chart .hatch { stroke: var(--third); stroke-width: 1.2; }
      .chart .bar { fill: var(--fault); fill-opacity: .28; stroke: var(--fault); }
      .chart .bar.undoing { fill-opacity: .1; stroke-dasharray: 2 2; }
      .chart .bar.unproved { fill: none; stroke: var(--third); stroke-dasharray: 4 2; }
      .chart .phase-stroke { stroke: var(--muted); }
      .chart .leader-stroke { stroke: var(--ink); stroke-dasharray: 1 3; }
      .chart .mark { fill: var(--ground); stroke: var(--first); stroke-width: 1.6; }
      .chart .mark.good { fill: var(--first); }
      .chart .mark.bad { fill: var(--fault); stroke: var(--fault); }
      .chart .area.open { fill: var(--doubtful); fill-opacity: .45; }
      .chart .area.wrong { fill: var(--bad); fill-opacity: .85; }
      .chart .lane { fill: var(--first); fill-opacity: .25; }
      .chart .lane.leads { fill-opacity: 1; }
      .chart .lane.silent { fill: var(--ground); fill-opacity: 1; stroke: var(--fault);
        stroke-dasharray: 4 2; }
      .chart .lane-name.leads { fill: var(--ground); }
      .chart .dispute { fill: none; stroke: var(--bad); stroke-width: 1.8;
        stroke-dasharray: 6 3; }
      .chart .dispute-name { fill: var(--bad); font-weight: 650; }
      .chart .note-number { font-size: 10px; }
      .chart .peak { paint-order: stroke; stroke: var(--ground); stroke-width: 3px; }
      svg.diagram { display: block; width: 100%; min-width: 44rem; height: auto; }
      .chart .note-ring { fill: var(--ground); stroke: var(--ink); }
      .chart .run { fill: var(--good-tint); stroke: var(--good); }
      .chart .run.lossy { fill: var(--bad); stroke: var(--ground); stroke-width: .6; }
      .chart .fate { fill: var(--line); }
      .chart .fate.kept { fill: var(--good-tint); stroke: var(--good); stroke-width: .5; }
      .chart .fate.more { fill: var(--raised); stroke: var(--good); stroke-width: .5; }
      .chart .fate.lost { fill: var(--bad); }
      .chart .fate.allowed { fill: var(--doubtful); }
      .chart .fate-name.allowed { fill: var(--ground); }
      .bar-caption { font-size: .85rem; color: var(--muted); max-width: none; }
      .chart .fate.open { fill: var(--doubtful-tint); stroke: var(--doubtful); }
      .chart .fate-name.lost { fill: var(--ground); font-weight: 650; }
      .timeline canvas { display: block; width: 100%; touch-action: pan-y; cursor: grab;
        border: 1px solid var(--line); border-radius: 4px; }
      .timeline canvas:focus-visible { outline: 2px solid var(--link); outline-offset: 2px; }
      ul.fates { list-style: none; padding: 0; display: flex; flex-wrap: wrap; gap: .1rem 1.2rem;
        font-size: .85rem; max-width: none; }
      .swatch { display: inline-block; width: .9em; height: .9em; margin-right: .4em;
        vertical-align: -.1em; border: 1px solid var(--line); }
      .pictures { margin: 1.5rem 0 2rem; }
      .picture-title { font-weight: 650; font-size: 1.05rem; margin-top: 1.5rem; }
      ol.notes { font-size: .9rem; columns: 2 22rem; column-gap: 2rem; max-width: none; }
      ol.notes li { break-inside: avoid; }

      """)

  private static let media = Markup(
    trusted: """
      @media (max-width: 40rem) {
        main { padding: 1.25rem .9rem 3rem; }
        h1 { font-size: 1.35rem; }
        svg.wide { display: none; }
        svg.narrow { display: block; }
        th, td { padding: .3rem .4rem; }
        table { font-size: .85rem; }
        .story { padding-left: .6rem; }
        td.meaning { min-width: 13rem; }
        table.summary { font-size: .8rem; }
        table.summary th, table.summary td { padding-inline: .2rem; white-space: normal; }
        table.summary tbody th.part { padding-left: .7rem; }
        .answers { gap: .35rem; }
        .answer { padding: .3rem .5rem; font-size: .875rem; line-height: 1.25; }
        .answer p { font-size: .8rem; margin-top: .1rem; }
        table.claims thead { display: none; }
        table.claims, table.claims tbody { display: block; }
        table.claims tr { display: flex; flex-wrap: wrap; border-bottom: 1px solid var(--line); }
        table.claims tbody th { flex-basis: 100%; border: 0; }
        table.claims td { flex: 1 0 30%; min-width: 0; border: 0; }
        table.claims td::before { content: attr(data-column); display: block; color: var(--ink);
          font-size: .75rem; font-weight: 400; }
        dl.facts { grid-template-columns: 1fr; gap: 0; }
        dl.facts dd { margin-bottom: .5rem; }
      }
      @media print {
        :root { color-scheme: light; font-size: 9.5pt; }
        main { max-width: none; padding: 0; }
        nav, .skip { display: none; }
        h2, h3, h4, figcaption, summary, caption, thead { break-after: avoid; }
        figure, tr { break-inside: avoid; }
        .scroll { overflow: visible; }
        svg.wide { display: block; }
        svg.narrow { display: none; }
        a { color: inherit; text-decoration: none; }
        * { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
      }

      """)
}
