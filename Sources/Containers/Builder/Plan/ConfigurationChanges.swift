import Dockerfile
import HTTP
package import Images
import Platform

/// `--change` of `docker commit` and `docker import`: instructions of a Dockerfile that change only an image's configuration.
package enum ConfigurationChanges {
    private static let keywords: Set<String> = [
        "CMD", "ENTRYPOINT", "ENV", "EXPOSE", "HEALTHCHECK", "LABEL", "ONBUILD", "STOPSIGNAL", "USER", "VOLUME",
        "WORKDIR",
    ]

    /// The settings that the instructions give an image without a base; nil if there are no instructions.
    package static func parse(_ changes: [String]) throws -> ImageConfiguration.Execution? { try apply(changes) }

    /// Applies the instructions to the settings of an image.
    ///
    /// - Parameter image: nil for one without settings.
    static func apply(
        _ changes: [String], to image: ImageConfiguration? = nil
    ) throws -> ImageConfiguration.Execution? {
        if changes.isEmpty { return image?.execution }
        var image = image
        // Those are for builds on it.
        let triggers = image?.execution?.onBuild
        image?.execution?.onBuild = nil
        do {
            let base = image == nil ? "scratch" : "image"
            let text = Array("FROM \(base)\n\(changes.joined(separator: "\n"))".utf8)
            // Before they are parsed, so that unknown instructions are refused in Docker's words too.
            for statement in try DockerfileLines(text, file: "--change").statements.dropFirst() {
                let keyword = statement.text.prefix { !$0.isWhitespace }.uppercased()
                guard keywords.contains(keyword) else {
                    throw HTTPError(.badRequest, "\(keyword.prefix(40)) is not a valid change command")
                }
            }
            let file = try Dockerfile(text, file: "--change")
            guard file.stages.count == 1,
                case .ready(let graph) = try BuildPlanner.plan(
                    file, .init(), images: image.map { ["image": $0] } ?? [:])
            else { throw HTTPError(.badRequest, "FROM is not a valid change command") }
            var execution = graph.image.execution
            let added = execution?.onBuild ?? []
            if let triggers { execution?.onBuild = triggers + added }
            return execution
        } catch let error as DockerfileError {
            throw HTTPError(.badRequest, error.message)
        }
    }
}
