import ContainerTestSupport
import TestSupport

@testable import Builder

/// A Dockerfile and a context that change at random. All its steps are deterministic, and write below `/o`.
struct RandomProject: CustomStringConvertible {
    private struct File {
        var text = "1"
        var mode = 0o644
        /// Another name for the file `a/keep`.
        var isHardLink = false
    }

    /// In each `{…|…}`, one alternative is chosen.
    private static let templates = [
        "COPY {|--parents} {|--exclude=*.md|--exclude=*.txt} {|--chmod=600|--chmod=+x} {a|b|*/*.txt|**/*.md} /o/{c|d}/",
        "COPY --parents */*.* /o/parents/",
        "COPY --link --chown={1|2|app} {a|b} /o/linked/",
        "COPY --from=first {|--parents} /s/{a|b|*/x.txt} /o/staged/",
        "COPY <<{END|'END'} /o/document\n$V {1|2}\nEND",
        "{ARG|ENV} V={1|2}",
        "WORKDIR /o/{c|w}",
        "RUN echo $V {1|2} $PWD >>/o/log",
        "RUN --mount={source=a|source=b|from=first,source=/s},target=/m cp -a /m /o/mounted",
        // The first command leaves no layer, but the second depends on it.
        """
        RUN --mount=source={a|b},target=/m --mount=type=cache,target=/c {cat|wc -c} /m/* >/c/built
        RUN --mount=type=cache,target=/c cp /c/built /o/built
        """,
    ]
    private static let start = """
        FROM \(TestImage.tag) AS first
        COPY {a|b} /s/a/
        COPY b /s/b/
        FROM \(TestImage.tag)
        RUN mkdir /o && echo app:x:{5|6}:5::/:/bin/sh >>/etc/passwd
        """
    private static let paths = ["a/x.txt", "b/x.txt", "a/y.md", "b/y.md", "a/z.txt", "b/z.txt"]

    private var random: Seeded
    /// For each instruction, its parts with their alternatives. The first alternative is used.
    private var instructions: [[[Substring]]] = []
    private var files = ["a/x.txt": File(), "b/y.md": File(text: "2")]

    init(seed: UInt64) {
        random = Seeded(seed)
        for template in [Self.start] + Self.templates.shuffled(using: &random).prefix(5) {
            add(template, at: instructions.count)
        }
    }

    private mutating func add(_ template: String, at place: Int) {
        let parts = template.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }
        let choices = parts.map { $0.split(separator: "|", omittingEmptySubsequences: false).shuffled(using: &random) }
        instructions.insert(choices, at: place)
    }

    private mutating func pick<Item>(_ items: some Collection<Item>) -> Item {
        Array(items)[Int.random(in: 0..<items.count, using: &random)]
    }

    /// Makes one small change.
    mutating func change() {
        let (path, line) = (pick(files.keys.sorted()), pick(instructions.indices))
        let (text, newPath) = (pick(["1", "2", "33"]), pick(Self.paths))
        switch pick(0..<10) {
        case 0: files[path]?.text = text
        case 1: files[path]?.mode ^= 0o111
        case 2: files[path]?.isHardLink.toggle()
        case 3: files[newPath] = File()
        case 4, 5:
            // To the other directory, under the same name.
            let file = files.removeValue(forKey: path)
            files[(path.hasPrefix("a") ? "b" : "a") + path.dropFirst()] = file
        case 6 where line > 0:
            instructions.remove(at: line)
            add(pick(Self.templates), at: pick(1...instructions.count))
        default:
            let parts = instructions[line].indices.filter { instructions[line][$0].count > 1 }
            guard !parts.isEmpty else { return change() }
            let part = pick(parts)
            let used = instructions[line][part].removeFirst()
            instructions[line][part].append(used)
        }
    }

    private var dockerfile: String { instructions.map { $0.map { $0[0] }.joined() + "\n" }.joined() }

    var context: [UInt8] {
        BuildSite.context(dockerfile) { tar in
            for path in ["a/keep", "b/keep"] { tar.add(path, text: "1") }
            for (path, file) in files.sorted(by: { $0.key < $1.key }) {
                if file.isHardLink {
                    tar.add(path, type: "1", link: "a/keep")
                } else {
                    tar.add(path, content: Array(file.text.utf8), mode: file.mode)
                }
            }
        }
    }

    var description: String { "\(dockerfile)\(files.sorted { $0.key < $1.key })" }
}
