import Compose
import Model
import Platform
import Testing

struct ProjectPlacesTests {
    /// The stack with a service `s0`, `s1`, ... for each list of mounts.
    private func placed(
        _ mounts: String..., after former: Stack? = nil, listed: Set<String>? = nil, isOnNode: Bool = false,
        folder: String = "/work", has content: [String: ProjectPlaces.Content] = [:]
    ) throws -> Stack {
        let services = mounts.enumerated().map { "  s\($0): {image: a, volumes: [\($1)]}\n" }
        let sources = ProjectSources(folder: folder) {
            $0 == "HOME" ? folder + "-home" : nil
        } read: { path, _ in
            path == folder + "/compose.yaml" ? Array(("services:\n" + services.joined()).utf8) : nil
        }
        let stack = try Stack("shop", of: try Project(.init(files: ["compose.yaml"]), from: sources), from: sources)
        return try ProjectPlaces(
            of: stack, present: former?.services.map(\.spec) ?? [], listed: listed, isOnNode: isOnNode
        ) {
            content[$0.description] ?? .missing
        }.placedStack()
    }

    private func mounts(_ stack: Stack) -> [Mount] {
        stack.services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }
    }

    /// `TARGET=PATH` for a folder of the node, and `TARGET=[PATH]SUBPATH` for the volume of a path.
    private func places(_ stack: Stack) -> [String] {
        mounts(stack).map { mount in
            let volume = mount.volumeOptions?.labels?[Label.projectPath.name].map {
                "[\($0)]\(mount.volumeOptions?.subpath ?? "")"
            }
            return "\(mount.target)=\(volume ?? mount.source ?? "")\(mount.readOnly == true ? " ro" : "")"
        }
    }

    @Test func nameOfAVolumeDependsOnlyOnTheWrittenPath() throws {
        let text = "./data:/a, ./a/b/:/b, ./a-b:/c, ../up:/d, ~/home:/e"
        let names = mounts(try placed(text)).compactMap(\.source)
        #expect(names.first == "shop_data-619e9b76" && Set(names).count == 5)
        #expect(mounts(try placed(text, folder: "/tmp/push/repository")).compactMap(\.source) == names)
    }

    @Test func readerSharesTheVolumeOfAWriterOnOneNode() throws {
        let stack = try placed("'./certs:/in:ro', './conf:/conf:ro'", "./certs:/out")
        #expect(places(stack) == ["/in=[./certs] ro", "/conf=/work/conf ro", "/out=[./certs]"])
        #expect(stack.relativeSources.keys.sorted() == ["/work/conf"])
        #expect(stack.services.allSatisfy { $0.spec.labels?[Label.volumeGroup.name] == mounts(stack)[0].source })
    }

    @Test func pathInAWritableFolderIsAPartOfItsVolume() throws {
        let stack = try placed("'./data/up/loads:/www:ro', ./data/db:/db, ./database:/other", "./data:/data")
        #expect(
            places(stack) == ["/www=[./data]up/loads ro", "/db=[./data]db", "/other=[./database]", "/data=[./data]"])
    }

    @Test func dataKeepsItsVolumeWhenAFolderAboveComesOrGoes() throws {
        let added = try placed("./data/db:/db", "./data:/all/", after: try placed("./data/db:/db"))
        #expect(places(added) == ["/db=[./data/db]", "/all/=[./data]", "/all/db=[./data/db]"])
        let both = try placed("./data/db:/db", "./data:/all")
        #expect(places(try placed("./data/db:/db", after: both)) == ["/db=[./data]db"])
        // The same after the removal of the stack.
        #expect(
            places(try placed("./data/db:/db", listed: Set(mounts(both).compactMap(\.source)))) == ["/db=[./data]db"])
        let again = try placed("./data/db:/db", "./data:/all/", listed: Set(mounts(added).compactMap(\.source)))
        #expect(places(again) == places(added))
    }

    @Test func readOnlyFolderShowsTheVolumeInIt() throws {
        let stack = try placed("'./site:/www:ro'", "./site/up:/up", has: ["./site": .folder, "./site/up": .folder])
        #expect(places(stack) == ["/www=/work/site ro", "/www/up=[./site/up] ro", "/up=[./site/up]"])
        #expect(throws: ComposeError.self) { try placed("'./site:/www:ro'", "./site/up:/up", has: ["./site": .folder]) }
    }

    @Test func existingMountKeepsItsKindAndPlace() throws {
        let onNode = try placed("./data:/data", isOnNode: true, folder: "/srv/shop")
        #expect(places(onNode) == ["/data=/srv/shop/data"])
        let fromLaptop = try placed("./data:/data, ./new:/new", "'./data/logs:/logs:ro'", after: onNode)
        #expect(places(fromLaptop) == ["/data=/srv/shop/data", "/new=[./new]", "/logs=/srv/shop/data/logs ro"])
        let back = try placed(
            "./data:/data, ./new:/new", "./new:/too", after: fromLaptop, isOnNode: true, folder: "/srv/shop")
        #expect(places(back) == ["/data=/srv/shop/data", "/new=[./new]", "/too=[./new]"])
    }

    @Test func volumeKeepsItsSeedUntilItsPathIsReadOnly() throws {
        var first = try placed("./conf:/conf")
        first.changeMounts { $0.volumeOptions?.seed = VolumeSeed(image: "files:1") }
        #expect(mounts(try placed("./conf:/conf", after: first)) == mounts(first))
        #expect(places(try placed("'./conf:/conf:ro'", after: first)) == ["/conf=/work/conf ro"])
    }

    @Test func singleFileIsAPartOfItsOwnVolume() throws {
        let first = try placed("./etc/app.toml:/app.toml", has: ["./etc/app.toml": .file])
        #expect(places(first) == ["/app.toml=[./etc/app.toml]app.toml"])
        #expect(mounts(try placed("./etc/app.toml:/app.toml", after: first)) == mounts(first))
    }

    @Test(arguments: [
        "./app.toml:/app.toml", "'./data-{{.Task.Slot}}:/data'",
        "{type: bind, source: ./data, target: /data, bind: {create_host_path: false}}",
    ])
    func pathThatCannotBeAnEmptyVolumeIsRefused(mount: String) {
        #expect(throws: ComposeError.self) { try placed(mount) }
    }
}
