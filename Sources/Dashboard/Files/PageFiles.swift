import FoundationEssentials
import HTTP
import Platform

/// The files of the page: those that the build has embedded, or those of a folder.
package struct PageFiles: Sendable {
    /// The environment variable that names a folder, for work on the page without a build.
    package static let folderVariable = "MARTLET_DASHBOARD_FILES"

    private static let embedded: [String: PageFile] = decodeEmbedded()

    private let folder: String?

    /// - Parameter folder: read at each request. The libraries below `vendor/` are still the embedded ones.
    package init(folder: String? = nil) { self.folder = folder }

    /// - Parameter path: relative to the page's folder.
    /// - Throws: `HTTPError` 404.
    func file(at path: String) async throws -> PageFile {
        let isLibrary = path.hasPrefix(bytes: "vendor/")
        if let folder, !isLibrary {
            let isInside = !path.contains(byte: "\0") && !path.split(byte: "/").contains { $0.hasPrefix(bytes: ".") }
            if isInside, let bytes = try? await runOnThread(named: "page", { try Files.read("\(folder)/\(path)") }) {
                return PageFile(path: path, plain: bytes)
            }
        } else if let file = Self.embedded[path] {
            return file
        }
        throw HTTPError(
            .notFound,
            isLibrary
                ? "this program was built without xterm.js. Install the packages node-xterm and esbuild, and build it again"
                : "page not found")
    }

    private static func decodeEmbedded() -> [String: PageFile] {
        let bytes = { (text: String) in Array(Data(base64Encoded: text) ?? Data()) }
        return Dictionary(
            uniqueKeysWithValues: EmbeddedPage.files.map {
                ($0.path, PageFile(path: $0.path, plain: bytes($0.plain), gzip: bytes($0.gzip)))
            })
    }
}
