/// Finds what a page links to or names and the repository does not have.
struct PageCheck {
    /// Every file and folder of the repository, relative to its root.
    let paths: Set<String>
    /// The pages that may be linked to with an anchor.
    let pages: [MarkdownPage]
    private let fileNames: Set<Substring>

    init(paths: Set<String>, pages: [MarkdownPage]) {
        self.paths = paths
        self.pages = pages
        fileNames = Set(paths.compactMap { $0.split(separator: "/").last })
    }

    /// One line for each broken reference: `docs/benchmarks.md:12: what is wrong`.
    func problems(of page: MarkdownPage) -> [String] {
        page.links.compactMap { link in problem(ofLink: link.text, in: page).map { (link.line, $0) } }
            .map { "\(page.path):\($0.0): \($0.1)" }
            + page.code.flatMap { span in
                span.text.split(whereSeparator: \.isWhitespace).filter { !exists($0) }
                    .map { "\(page.path):\(span.line): `\($0)` is no file of the repository" }
            }
    }

    private func problem(ofLink link: String, in page: MarkdownPage) -> String? {
        // Another site, or mail.
        if link.contains(#/^[a-z][a-z0-9+.-]*:/#) { return nil }
        let parts = link.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        guard let target = resolve(parts[0], from: page.path), target.isEmpty || paths.contains(target) else {
            return "the link \(link) leads to no file"
        }
        guard parts.count == 2, target.hasSuffix(".md") else { return nil }
        let isThere = pages.first { $0.path == target }?.anchors.contains(String(parts[1])) ?? false
        return isThere ? nil : "the link \(link) leads to no heading of \(target)"
    }

    /// The path that a link means, as `paths` has it; nil if it leaves the repository.
    private func resolve(_ link: Substring, from page: String) -> String? {
        guard !link.isEmpty else { return page }
        var folders = page.split(separator: "/").dropLast()
        for part in link.split(separator: "/") where part != "." {
            if part != ".." {
                folders.append(part)
            } else if folders.popLast() == nil {
                return nil
            }
        }
        return folders.joined(separator: "/")
    }

    /// Whether a word in backticks is no path of this repository, or one that exists. A path begins with one of the repository's
    /// folders; a Swift file may be named without its folder.
    private func exists(_ word: Substring) -> Bool {
        // A pattern, or something to fill in.
        if word.contains(where: { "<>*{}$…".contains($0) }) || word.contains("...") { return true }
        var path = word.prefix { $0 != ":" && $0 != "#" }
        while let last = path.last, "/,.;)".contains(last) { path = path.dropLast() }
        if let folder = path.split(separator: "/").first, folder.count < path.count,
            Repository.folders.contains(String(folder))
        {
            return paths.contains(String(path))
        }
        guard path.hasSuffix(".swift") else { return true }
        return path.contains("/") ? paths.contains { $0.hasSuffix("/\(path)") } : fileNames.contains(path)
    }
}
