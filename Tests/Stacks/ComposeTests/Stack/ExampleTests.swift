import Foundation
import Platform
import TestSupport
import Testing

@testable import Compose

/// Files that others wrote, where they are on this machine.
private enum Examples {
    static let folder = Project.root + "/../shared/compose-files"
    static let names = (try? FileManager.default.contentsOfDirectory(atPath: folder).sorted()) ?? []
}

struct ExampleTests {
    /// Keys in them that clusters do not have: managers give tasks their addresses.
    private static let unsupported: Set<String> = ["networks.dns-net.ipv4_address"]

    @Test(.enabled(if: !Examples.names.isEmpty, "no examples here"), arguments: Examples.names)
    func filesOfOthersArePlanned(name: String) throws {
        let folder = try TemporaryDirectory("compose")
        try Files.write(folder.file("compose.yaml"), try Files.read("\(Examples.folder)/\(name)"))
        try Files.createDirectories(folder.file("db"))
        try Files.write(folder.file("db/password.txt"), Array("secret".utf8))
        let path = folder.path
        let sources = ProjectSources(folder: path) { _ in
            nil
        } read: { path, limit in
            Files.exists(path) ? try Files.read(path, limit: limit) : nil
        }
        let project = try Project(.init(files: ["compose.yaml"]), from: sources)
        let stack = try Stack("shop", of: project, from: sources)
        #expect(!stack.services.isEmpty)
        #expect(stack.services.count == project.services.count)
        for notice in stack.notices where !notice.key.isEmpty {
            #expect(Self.unsupported.contains(notice.key), "\(notice)")
        }
        let again = ProjectSources(folder: path) { _ in
            nil
        } read: { file, limit in
            file == "\(path)/again.yaml" ? Array(project.text.utf8) : try sources.read(file, limit)
        }
        let second = try Stack("shop", of: try Project(.init(files: ["again.yaml"]), from: again), from: again)
        #expect(second.services.map(\.spec) == stack.services.map(\.spec))
    }
}
