import Platform
import TestSupport
import Testing

@testable import Builder

@Suite struct CacheShrinkTests {
    @Test func onlyAsMuchOldBuildCacheIsRemovedAsIsNeeded() throws {
        let folder = try TemporaryDirectory("cache")
        let cache = BuildCache(directory: folder.path)
        for name in ["a", "b", "c"] {
            let path = folder.file("folders/" + name)
            try Files.createDirectories(path)
            try Files.write(path + "/file", [UInt8](repeating: 1, count: 100_000))
        }
        let order = cache.items().map(\.id)
        #expect(cache.shrink(by: 150_000, unusedSince: WallClock.now() + .seconds(-3600)) == 0)
        #expect(cache.shrink(by: 150_000, unusedSince: WallClock.now() + .seconds(3600)) >= 200_000)
        #expect(cache.items().map(\.id) == Array(order.prefix(1)))
    }
}
