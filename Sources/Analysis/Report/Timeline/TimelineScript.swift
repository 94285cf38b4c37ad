/// The script behind the picture of all operations: unpacks the table, draws what is in sight, and
/// says what is chosen.
enum TimelineScript {
  /// The element.
  static let markup = Markup(
    trusted: """
      <script>/*<![CDATA[*/
      (async function () {
        var box = document.getElementById("timeline");
        var canvas = box.querySelector("canvas"), said = box.querySelector("[role=status]");
        var hidden = box.querySelectorAll("div[hidden]");
        if (!window.DecompressionStream) {
          canvas.hidden = true;
          said.textContent = "This browser is too old to unpack the operations.";
          return;
        }
        var facts = JSON.parse(hidden[0].textContent);
        var packed = Uint8Array.from(atob(hidden[1].textContent), function (c) {
          return c.charCodeAt(0);
        });
        hidden[1].textContent = "";
        var stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("deflate"));
        var bytes = new Uint8Array(await new Response(stream).arrayBuffer());
        var at = 0;
        function number() {
          var value = 0, factor = 1, byte;
          do {
            byte = bytes[at++];
            value += (byte & 127) * factor;
            factor *= 128;
          } while (byte > 127);
          return value;
        }
        var end = 1;
        var rows = facts.clients.map(function (client) {
          var n = client.count, row = { client: client, longest: 0 };
          var from = row.from = new Float64Array(n), to = row.to = new Float64Array(n);
          var time = 0, i, step, last = 0;
          for (i = 0; i < n; i++) from[i] = time += number();
          for (i = 0; i < n; i++) {
            to[i] = from[i] + number();
            row.longest = Math.max(row.longest, to[i] - from[i]);
            end = Math.max(end, to[i]);
          }
          row.fate = bytes.subarray(at, at += n);
          row.source = new Uint32Array(n);
          row.number = new Float64Array(n);
          for (i = 0; i < n; i++) row.source[i] = number();
          for (i = 0; i < n; i++) {
            if (!row.source[i]) continue;
            step = number();
            row.number[i] = last += step % 2 ? -(step + 1) / 2 : step / 2;
          }
          return row;
        }).filter(function (row) { return row.client.count; });

        var head = 22, high = 16, chosen = 0, item = -1, left = 0, span = end;
        var colours, margin, width, ratio, strength = [1, 1, 1, 0.45, 1, 0.45, 1, 1, 1, 1];
        function style() {
          var css = getComputedStyle(box), get = function (name) {
            return css.getPropertyValue(name).trim();
          };
          colours = ["--line", "--first", "--good", "--good", "--muted", "--first", "--second",
            "--doubtful", "--fault", "--bad"].map(get);
          colours.ink = get("--ink");
          colours.muted = get("--muted");
          colours.line = get("--line");
          colours.fault = get("--fault");
          box.querySelectorAll(".swatch").forEach(function (swatch) {
            swatch.style.background = colours[+swatch.dataset.fate];
            swatch.style.opacity = strength[+swatch.dataset.fate];
          });
        }
        function place() {
          // A folded canvas has no room to draw in.
          if (canvas.clientWidth < 100) return;
          ratio = window.devicePixelRatio || 1;
          width = canvas.clientWidth;
          margin = width < 500 ? 88 : 150;
          canvas.width = width * ratio;
          canvas.height = (head + rows.length * high + 4) * ratio;
          canvas.style.height = head + rows.length * high + 4 + "px";
          style();
          draw();
        }
        // The first operation that begins at or after a time.
        function first(row, time) {
          var low = 0, top = row.from.length, middle;
          while (low < top) {
            middle = low + top >> 1;
            if (row.from[middle] < time) low = middle + 1; else top = middle;
          }
          return low;
        }
        function words(time) {
          return span > 2e7 ? (time / 1e6).toFixed(0) + " s"
            : span > 2e4 ? (time / 1e6).toFixed(3) + " s" : (time / 1e3).toFixed(3) + " ms";
        }
        function draw() {
          var pen = canvas.getContext("2d"), room = width - margin, scale = room / span;
          pen.setTransform(ratio, 0, 0, ratio, 0, 0);
          pen.clearRect(0, 0, width, canvas.height);
          pen.font = "11px system-ui, sans-serif";
          function fill(fate, x, y, wide) {
            pen.globalAlpha = strength[fate];
            pen.fillStyle = colours[fate];
            pen.fillRect(x, y + 3, wide, high - 5);
          }
          var step = Math.pow(10, Math.ceil(Math.log10(span / room * 80)));
          if (step * scale > 400) step /= 5; else if (step * scale > 160) step /= 2;
          pen.fillStyle = colours.muted;
          pen.strokeStyle = colours.line;
          for (var t = Math.ceil(left / step) * step; t <= left + span; t += step) {
            var x = margin + (t - left) * scale;
            pen.beginPath(); pen.moveTo(x, head - 4); pen.lineTo(x, canvas.height); pen.stroke();
            pen.fillText(words(t), x + 2, 11);
          }
          facts.faults.forEach(function (fault) {
            var from = Math.max(margin, margin + (fault.from - left) * scale);
            var to = fault.to === null ? width : margin + (fault.to - left) * scale;
            if (to < margin || from > width) return;
            pen.globalAlpha = 0.12;
            pen.fillStyle = colours.fault;
            pen.fillRect(from, head - 6, Math.max(2, to - from), canvas.height);
            pen.globalAlpha = 1;
          });
          rows.forEach(function (row, place) {
            var y = head + place * high;
            pen.fillStyle = place === chosen ? colours.ink : colours.muted;
            pen.fillText((place === chosen ? "▸ " : "") + row.client.name, 2, y + 11, margin - 6);
            var i = first(row, left - row.longest), stop = first(row, left + span);
            var worst = new Int8Array(room + 1).fill(-1), far = (stop - i) > room;
            for (; i < stop; i++) {
              if (row.to[i] < left) continue;
              var a = Math.max(0, (row.from[i] - left) * scale);
              var b = Math.min(room, (row.to[i] - left) * scale);
              if (far || b - a < 2) {
                for (var p = a | 0; p <= b; p++) {
                  if (worst[p] < row.fate[i]) worst[p] = row.fate[i];
                }
                continue;
              }
              fill(row.fate[i], margin + a, y, b - a - 0.5);
            }
            for (var from = 0, to; from <= room; from = to) {
              for (to = from + 1; to <= room && worst[to] === worst[from]; to++) { }
              if (worst[from] < 0) continue;
              fill(worst[from], margin + from, y, to - from);
            }
            pen.globalAlpha = 1;
            if (place === chosen && item >= 0) {
              var x = margin + (row.from[item] - left) * scale;
              pen.strokeStyle = colours.ink;
              var wide = (row.to[item] - row.from[item]) * scale + 2;
              pen.strokeRect(x - 1, y + 1.5, Math.max(3, wide), high - 2);
            }
          });
        }
        function say() {
          var row = rows[chosen], text = "Client " + row.client.id + ", " + row.client.name;
          if (item >= 0) {
            text += ": " + (row.source[item] ? "message " + (row.source[item] - 1) + "."
              + row.number[item] + ", " : "") + facts.fates[row.fate[item]] + "; from "
              + (row.from[item] / 1e6).toFixed(6) + " s, for "
              + ((row.to[item] - row.from[item]) / 1e3).toFixed(3) + " ms";
          }
          said.textContent = text;
        }
        function look(from, wide) {
          span = Math.min(end, Math.max(50, wide));
          left = Math.min(end - span, Math.max(0, from));
          draw();
        }
        function zoom(factor, where) {
          var time = left + span * where;
          look(time - span * factor * where, span * factor);
        }
        function choose(place, next) {
          chosen = Math.min(rows.length - 1, Math.max(0, place));
          item = next;
          if (item >= 0) {
            var time = rows[chosen].from[item];
            if (time < left || time > left + span) return look(time - span / 2, span), say();
          }
          draw();
          say();
        }
        function lost() {
          for (var n = 0; n <= rows.length; n++) {
            var row = rows[(chosen + n) % rows.length];
            for (var i = n ? 0 : item + 1; i < row.fate.length; i++) {
              if (row.fate[i] === facts.fates.length - 1) {
                return choose((chosen + n) % rows.length, i);
              }
            }
          }
          said.textContent = "Every confirmed message was delivered.";
        }
        canvas.addEventListener("keydown", function (event) {
          if (event.ctrlKey || event.metaKey || event.altKey) return;
          var row = rows[chosen], near = first(row, left), keys = {
            ArrowLeft: function () { look(left - span / 5, span); },
            ArrowRight: function () { look(left + span / 5, span); },
            "+": function () { zoom(0.5, 0.5); }, "=": function () { zoom(0.5, 0.5); },
            "-": function () { zoom(2, 0.5); }, "0": function () { look(0, end); },
            ArrowUp: function () { choose(chosen - 1, -1); },
            ArrowDown: function () { choose(chosen + 1, -1); },
            n: function () {
              choose(chosen, Math.min(row.from.length - 1, item < 0 ? near : item + 1));
            },
            p: function () { choose(chosen, Math.max(0, item < 0 ? near : item - 1)); },
            l: lost
          };
          var act = keys[event.key] || keys[event.key.toLowerCase()];
          if (act) { event.preventDefault(); act(); }
        });
        canvas.addEventListener("wheel", function (event) {
          if (document.activeElement !== canvas && !event.ctrlKey) return;
          event.preventDefault();
          var where = (event.offsetX - margin) / (width - margin);
          zoom(event.deltaY > 0 ? 1.25 : 0.8, Math.max(0, where));
        }, { passive: false });
        var held = null;
        canvas.addEventListener("pointerdown", function (event) {
          held = { x: event.offsetX, left: left, moved: false };
          canvas.setPointerCapture(event.pointerId);
        });
        canvas.addEventListener("pointermove", function (event) {
          if (!held) return;
          if (Math.abs(event.offsetX - held.x) > 3) held.moved = true;
          if (held.moved) {
            look(held.left - (event.offsetX - held.x) * span / (width - margin), span);
          }
        });
        canvas.addEventListener("pointerup", function (event) {
          var click = held && !held.moved;
          held = null;
          if (!click) return;
          var place = Math.floor((event.offsetY - head) / high);
          if (place < 0 || place >= rows.length) return;
          var time = left + (event.offsetX - margin) * span / (width - margin);
          var row = rows[place], i = first(row, time + 2 * span / width) - 1;
          choose(place, event.offsetX < margin ? -1 : i);
        });
        window.addEventListener("resize", place);
        var fold = box.closest("details");
        if (fold) fold.addEventListener("toggle", place);
        matchMedia("(prefers-color-scheme: dark)").addEventListener("change", place);
        place();
        say();
        box.dataset.ready = rows.reduce(function (sum, row) { return sum + row.client.count; }, 0);
      })();
      /*]]>*/</script>
      """)
}
