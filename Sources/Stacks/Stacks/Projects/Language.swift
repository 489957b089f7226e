import APIClient
import Platform

/// A kind of project for which Martlet writes a Dockerfile. They are tried in this order: projects in other languages often have a
/// `package.json` too.
package enum Language: String, CaseIterable, Sendable {
    case php, go, ruby, python, node
    case files = "static"

    /// The files by which a project is known.
    package var marks: [String] {
        switch self {
        case .php: ["composer.json", "index.php", "public/index.php"]
        case .go: ["go.mod"]
        case .ruby: ["Gemfile"]
        case .python: ["requirements.txt", "pyproject.toml", "Pipfile", "main.py", "app.py"]
        case .node: ["package.json"]
        case .files: ["public/index.html", "index.html"]
        }
    }

    /// The image for a project that asks for no version.
    package var defaultImage: String { image(defaultVersion) }

    private var defaultVersion: String {
        switch self {
        case .php: "8.4"
        case .go: "1.25"
        case .ruby: "3.4"
        case .python: "3.13"
        case .node: "24"
        case .files: "stable"
        }
    }

    private func image(_ version: String) -> String {
        switch self {
        case .php: "php:\(version)-apache"
        case .go: "golang:\(version)"
        case .files: "nginx:\(version)-alpine-slim"
        case .ruby, .python, .node: "\(rawValue):\(version)"
        }
    }

    /// The image with the version that a project pins, or else one in the range that it accepts.
    func image(for project: ProjectTree) -> String {
        if let pinned = pinnedVersion(in: project) { return image(pinned) }
        let line = range(in: project).flatMap {
            VersionRange($0, isTildeWide: self == .php).choose(near: VersionRange.numbers(in: defaultVersion))
        }
        return image(line.map { $0.map(String.init).joined(separator: ".") } ?? defaultVersion)
    }

    private func pinnedVersion(in project: ProjectTree) -> String? {
        let firstWord = { (name: String) in
            project.text(name).lines.lazy.compactMap(\.words.first).first { !$0.hasPrefix(bytes: "#") }.map(String.init)
        }
        let tool = { (name: String) in project.value(of: name, in: ".tool-versions")?.words.first.map(String.init) }
        let words: [String?] =
            switch self {
            case .node: [firstWord(".nvmrc"), firstWord(".node-version"), tool("nodejs")]
            case .python: [firstWord(".python-version"), firstWord("runtime.txt"), tool("python")]
            // Bundler refuses any other version than that of the Gemfile.
            case .ruby:
                [project.value(of: "ruby", in: "Gemfile")?.firstQuoted, firstWord(".ruby-version"), tool("ruby")]
            case .php, .go, .files: []
            }
        return words.compactMap(\.self).lazy.compactMap { word -> String? in
            if let name = word.lowercased().after(bytes: "lts/") {
                return !name.isEmpty && name.utf8.allSatisfy(\.isLowercaseLetter) ? String(name) : "lts"
            }
            let numbers = VersionRange.numbers(
                in: word.after(bytes: rawValue + "-") ?? word.after(bytes: "v") ?? word[...])
            return numbers.isEmpty ? nil : numbers.map(String.init).joined(separator: ".")
        }.first
    }

    private func range(in project: ProjectTree) -> String? {
        switch self {
        case .node: project.json("package.json")?["engines"]?["node"]?.text
        case .php: project.json("composer.json")?["require"]?["php"]?.text
        case .ruby: project.value(of: "ruby", in: "Gemfile")?.firstQuoted
        case .python:
            (project.value(of: "requires-python", in: "pyproject.toml") ?? project.value(
                of: "python", in: "pyproject.toml")
                ?? project.value(of: "python_version", in: "Pipfile"))?.firstQuoted
        // A newer toolchain builds older modules.
        case .go:
            ["go", "toolchain"].compactMap { project.value(of: $0, in: "go.mod") }.map {
                ">=" + $0.cut(bytes: "rc").before
            }
            .joined(separator: " ")
        case .files: nil
        }
    }

    /// A health check for a server without a route; nil if an open port is enough.
    var healthCheck: [String]? {
        switch self {
        case .python:
            // These servers open their port before they load the program. Any answer passes.
            let request =
                "c = http.client.HTTPConnection('127.0.0.1', int(os.environ['PORT'])); c.request('HEAD', '/'); c.getresponse()"
            return ["CMD", "python3", "-c", "import http.client, os; " + request]
        case .php:
            // Apache also runs with broken code. One status below 500 is enough, so an outage of the database restarts nothing.
            let script = #"""
                if (is_file('/dev/shm/started')) exit; $c = fsockopen('127.0.0.1', getenv('PORT')); \#
                fwrite($c, "GET / HTTP/1.0\r\nHost: localhost\r\n\r\n"); echo $line = fgets($c); \#
                exit(preg_match('/^\S+ [1-4]/', $line) && touch('/dev/shm/started') ? 0 : 1);
                """#
            return ["CMD", "php", "-r", script]
        default: return nil
        }
    }
}
