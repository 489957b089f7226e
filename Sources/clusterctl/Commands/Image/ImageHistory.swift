import APIClient
import HTTP
import Model
import Platform

/// Lists the steps that made an image.
enum ImageHistory: Command {
    static let syntax = Syntax(
        path: ["image", "history"], summary: "Show the build steps of an image, latest first",
        positionals: [.init("IMAGE", "Image name or ID")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let steps = try await session.engine.fetch(
            [Fetched<Step>].self, ["images", arguments.positionals[0], "history"])
        // A terminal shows as much of a long step as fits into the line.
        var listing = Listing(["CREATED": "Created", "SIZE": "Size", "COMMENT": "Comment", "STEP": "CreatedBy"])
        for step in steps {
            let value = step.value
            let created = value.created > 0 ? DurationText.ago(Timestamp(seconds: value.created), now: session.now) : ""
            listing.rows.append(
                .init(
                    cells: [created, ByteSize.decimal(value.size), value.comment, value.text], object: step.raw,
                    id: value.id))
        }
        try session.show(listing)
    }

    /// One element of `GET /images/{name}/history`.
    struct Step: Decodable, Sendable {
        var id: String
        /// Seconds since 1970.
        var created: Int64
        var text: String
        var size: Int64
        var comment: String

        enum CodingKeys: String, CodingKey {
            case id = "Id"
            case created = "Created"
            case text = "CreatedBy"
            case size = "Size"
            case comment = "Comment"
        }
    }
}
