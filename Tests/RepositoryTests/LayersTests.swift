import Testing

@Suite struct LayersTests {
    @Test func importsPointDown() {
        var wrong: [String] = []
        for file in Repository.sources where file.path.hasSuffix(".swift") {
            guard let own = Layers.level(of: file.module) else {
                wrong.append("\(file.path): \(file.module) is no module of Layers.levels")
                continue
            }
            for (module, line) in file.imports where !Layers.toolchain.contains(module) {
                if let level = Layers.level(of: module) {
                    if level >= own {
                        wrong.append("\(file.path):\(line): \(file.module) imports \(module), not below it")
                    }
                } else {
                    wrong.append(
                        "\(file.path):\(line): imports \(module), which is neither a module of the project nor the toolchain's"
                    )
                }
            }
        }
        expectNone(wrong)
    }

    @Test func foldersImportOnlyFromFoldersBelow() {
        #expect(Set(Repository.sources.map(\.folder)) == Set(Layers.folders))
        #expect(Layers.folders.count <= Limits.sourceFolders)
        let ranks = Dictionary(Repository.sources.map { ($0.module, Layers.folders.firstIndex(of: $0.folder) ?? 0) }) {
            $1
        }
        var wrong: [String] = []
        for file in Repository.sources {
            for (module, line) in file.imports where ranks[module] ?? 0 > ranks[file.module] ?? 0 {
                wrong.append("\(file.path):\(line): imports \(module), whose folder stands above \(file.folder)")
            }
        }
        expectNone(wrong)
    }

    @Test func modulesOfTheManagerAreSmall() {
        let modules = Dictionary(grouping: Repository.sources.filter { $0.folder == "Manager" }, by: \.module)
        let sizes = modules.mapValues { files in files.reduce(0) { $0 + $1.lines.count - 1 } }
        #expect(sizes.count > 1)
        #expect(sizes.filter { $0.value > Limits.managerModuleLines } == [:])
    }

    @Test func managerAndAgentDoNotImportEachOther() {
        let agent = Set(Repository.sources.filter { $0.folder == "Agent" }.map(\.module))
        let imported = Repository.sources.filter { $0.folder == "Manager" }.flatMap(\.imports).map(\.module)
        #expect(!agent.isEmpty && agent.isDisjoint(with: imported))
    }

    @Test func packageNamesOnlyModulesBelow() throws {
        let declared = Layers.declared(in: try Repository.text("Package.swift"))
        #expect(declared.count == Layers.levels.dropFirst().joined().count)
        var wrong: [String] = []
        for (target, below) in declared {
            let own = Layers.level(of: target) ?? -1
            for module in below where (Layers.level(of: module) ?? .max) >= own {
                wrong.append("Package.swift: \(target) names \(module), which is not below it")
            }
        }
        expectNone(wrong)
    }

    @Test func sourcesImportWhatPackageNames() throws {
        let declared = Dictionary(uniqueKeysWithValues: Layers.declared(in: try Repository.text("Package.swift")))
        var wrong: [String] = []
        for file in Repository.sources {
            for (module, line) in file.imports where Layers.level(of: module) != nil {
                if declared[file.module]?.contains(module) != true {
                    wrong.append("\(file.path):\(line): Package.swift does not let \(file.module) use \(module)")
                }
            }
        }
        expectNone(wrong)
    }

    @Test func packageNamesNothingUnused() throws {
        var unused: [String] = []
        for (target, below) in Layers.declared(in: try Repository.text("Package.swift")) {
            let imported = Set(Repository.sources.filter { $0.module == target }.flatMap { $0.imports.map(\.module) })
            for module in below where !imported.contains(module) {
                unused.append("Package.swift: \(target) names \(module), which none of its files imports")
            }
        }
        expectNone(unused)
    }

    @Test func packageTakesNothingFromOutside() throws {
        let package = try Repository.text("Package.swift")
        #expect(!package.contains(".package("))
    }

    @Test func readsImports() {
        let file = SourceFile(
            path: "Sources/Raft/Core.swift",
            text: """
                public import Platform
                @preconcurrency import Foundation
                import struct Model.Service
                // import Manager
                let text = "import Agent"
                """)
        #expect(file.imports.map(\.module) == ["Platform", "Foundation", "Model"])
        #expect(file.imports.map(\.line) == [1, 2, 3])
    }
}

/// One issue that lists every offending place, since a reader wants them all at once.
func expectNone(_ wrong: [String], sourceLocation: SourceLocation = #_sourceLocation) {
    let list = Comment(rawValue: wrong.sorted().joined(separator: "\n"))
    #expect(wrong.isEmpty, list, sourceLocation: sourceLocation)
}
