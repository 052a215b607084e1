// A new app has Cache Components.
export default { cacheComponents: true, partialPrefetching: true };
