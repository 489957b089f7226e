import APIClient
import Platform

/// Removes images that nothing uses.
enum ImagePrune: Command {
    static let syntax = Syntax(
        path: ["image", "prune"], summary: "Remove dangling images on this node, which have no tag and no container",
        options: Pruning.options + [.flag("all", short: "a", "Remove all images that no container uses")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let kind = arguments.flag("all") ? "images that no container uses" : "dangling images"
        try await Pruning.confirm("Remove all \(kind)?", arguments, session)
        let (removed, bytes) = try await Pruning.run(
            "images", removed: "ImagesDeleted", arguments, session,
            filters: arguments.flag("all") ? ["dangling": ["false"]] : [:])
        Pruning.show(removed, "images", to: session)
        session.console.line("Total reclaimed space: \(ByteSize.decimal(bytes))")
    }
}
